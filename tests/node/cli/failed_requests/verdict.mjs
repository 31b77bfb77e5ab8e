// The permitted effects and messages of a command when one of its requests fails.
//
// A run has the result of Scene.attempt(), and `effect`, its changes(). A run with a fault names the `failing` request.
// The `usual` run has no fault. Its `steps` include the changes that it has undone again, and `writes` maps each of its
// write requests to the changes on the node.

import { code } from '../../lib/cli.mjs';

const ADMITS_DOUBT = /may have (been )?(applied|acted)|outcome is unknown/i;
const REPORTS_FAILURE = /\b502\b|HTTP status 404|is it a firn node|closed the connection|using \S+ instead|interrupted; retrying|Resuming the upload/;
const TRAFFIC = /^Uploaded \d/; // a repeated request counts too

/** Statements of an error, each with the changes that contradict it. */
const DENIALS = [
  [/channel .*was not (moved|changed)/, /firn\/channels\//],
  [/is still valid/, /^- \/credentials/],
  [/\bnothing (was|has been) \w+|\b(was|has) not (left|published|demoted|removed)|did not start|is still a member|\bunchanged\b/i, /./],
];

/** These exit codes state a fact, which a failed request does not establish. */
const CLAIMS = {
  [code.usage]: 'that the command line is invalid',
  [code.notFound]: 'that something does not exist',
  [code.mismatch]: 'that content is damaged',
  [code.notDelivered]: 'that the call was not delivered',
};

const without = (items, others) => [...items].filter((item) => ![...others].includes(item));
const linesOf = (text) => text.split('\n').filter(Boolean);
/** The further lines of a warning or an error are indented. */
const messagesOf = (text) => text.split(/\n(?! {6})/).filter(Boolean);
const sentencesOf = (message) => message.split(/(?<=\.)\s+/);

/** The facts that were removed and added, as in a diff. */
export const changes = (before, after) =>
  [...without(before, after).map((fact) => `- ${fact}`), ...without(after, before).map((fact) => `+ ${fact}`)];

/** The objections to the effect of a run. */
export function judgeEffect(job, usual, run) {
  const counts = (change) => !(job.mayDiffer?.test(change) && REPORTS_FAILURE.test(run.err));
  const hasSucceeded = run.code === code.ok;
  return [
    ...without(run.effect, hasSucceeded ? usual.effect : usual.steps).filter(counts).map((change) => `unusual effect: ${change}`),
    ...without(hasSucceeded ? usual.effect : [], run.effect).filter(counts).map((change) => `success without: ${change}`),
  ];
}

function judgeSuccess(job, usual, run) {
  if (usual.code !== code.ok) return [`success, although the usual exit code is ${usual.code}`];
  const isStatement = (text) => ![REPORTS_FAILURE, TRAFFIC, job.mayPrint].some((allowed) => allowed?.test(text));
  const unusual = [
    ...without(linesOf(run.out).filter((line) => !job.mayPrint?.test(line)), linesOf(usual.out)),
    ...without(messagesOf(run.err).filter(isStatement).flatMap(sentencesOf), messagesOf(usual.err).flatMap(sentencesOf)),
  ];
  return [
    ...unusual.map((text) => `unusual statement: ${text}`),
    linesOf(run.out).length < linesOf(usual.out).length && 'success without the usual result',
  ].filter(Boolean);
}

function judgeError(job, usual, run) {
  if (run.code === usual.code && messagesOf(run.err).at(-1) === messagesOf(usual.err).at(-1)) return [];
  // The command learns the outcome of a failed write only from a later write to the same resource.
  const isSuperseded = run.requests.slice(run.requests.indexOf(run.failing) + 1)
    .some((name) => name.startsWith(`${run.failing.split(' #')[0]} #`));
  // Unlike a 502, a proxy's 404 shows that the request was not forwarded.
  const doubtful = isSuperseded || run.fault === 'a foreign 404' ? [] : usual.writes.get(run.failing) ?? [];
  const isFalse = ([denial, contradiction]) => denial.test(run.err) && [...run.effect, ...doubtful].some((it) => contradiction.test(it));
  return [
    run.err === '' && 'an error without a message',
    run.code in CLAIMS && run.code !== job.mayExit && `the exit code claims ${CLAIMS[run.code]}`,
    ...DENIALS.filter(isFalse).map(([denial]) => `the error claims "${denial.exec(run.err)[0]}"`),
    doubtful.length > 0 && !ADMITS_DOUBT.test(run.err) && 'the error does not say that the outcome is unknown',
  ].filter(Boolean);
}

/** The objections to the exit code and the output of a run. */
export function judgeReport(job, usual, run) {
  if (run.signal) return [`the command ends with ${run.signal}`];
  return run.code === code.ok ? judgeSuccess(job, usual, run) : judgeError(job, usual, run);
}
