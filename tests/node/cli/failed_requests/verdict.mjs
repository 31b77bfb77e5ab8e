// What a command may do and say when one of its requests fails.

import { code } from '../../lib/cli.mjs';

const CLAIMS_NO_CHANGE = /\bnothing (was|has been) \w+|\b(was|were|has|have) not (changed|moved|left|published|demoted|revoked|removed)|\bunchanged\b/i;
const ADMITS_DOUBT = /may have (been )?(applied|acted)|outcome is unknown/i;
const REPORTS_FAILURE = /interrupted; retrying|Resuming the upload|\b502\b|closed the connection|is it a firn node|using \S+ instead/i;

/** These exit codes state a fact, which a failed request does not establish. */
const CLAIMS = {
  [code.usage]: 'that the command line is invalid',
  [code.notFound]: 'that something does not exist',
  [code.mismatch]: 'that content is damaged',
  [code.notDelivered]: 'that the call was not delivered',
};

const without = (set, other) => [...set].filter((fact) => !other.has(fact));
const linesOf = (text) => text.split('\n').filter(Boolean);

/** The facts that were removed and added, as in a diff. */
export const changes = (before, after) =>
  [...without(before, after).map((fact) => `- ${fact}`), ...without(after, before).map((fact) => `+ ${fact}`)];

/**
 * The objections to the effect of a run. `usual` is the run without a fault; its `effect` is the result of changes(),
 * and its `steps` also have the changes that were undone before its end.
 */
export function judgeEffect(job, usual, run) {
  const unexpected = without(run.effect, new Set(run.code === code.ok ? usual.effect : usual.steps))
    .filter((change) => !job.mayLeave?.test(change));
  const missing = run.code === code.ok ? without(usual.effect, new Set(run.effect)) : [];
  return [...unexpected.map((change) => `unusual effect: ${change}`), ...missing.map((change) => `success without: ${change}`)];
}

function judgeSuccess(job, usual, run) {
  if (usual.code !== code.ok) return [`success, although the usual exit code is ${usual.code}`];
  const isAllowed = (line) => job.mayPrint?.test(line);
  const unusual = (stream) => without(linesOf(run[stream]), new Set(linesOf(usual[stream]))).filter((line) => !isAllowed(line));
  return [
    ...[...unusual('out'), ...unusual('err').filter((line) => !REPORTS_FAILURE.test(line))]
      .map((line) => `unusual statement: ${line}`),
    ...linesOf(run.out).length < linesOf(usual.out).length ? ['success without the usual result'] : [],
  ];
}

function judgeError(usual, run) {
  const isUsualError = run.code === usual.code && run.err === usual.err;
  const isInDoubt = usual.effectiveWrites.has(run.failing);
  const claim = CLAIMS_NO_CHANGE.exec(run.err)?.[0];
  return isUsualError ? [] : [
    run.err === '' && 'an error without a message',
    run.code in CLAIMS && `the exit code claims ${CLAIMS[run.code]}`,
    claim && (run.effect.length > 0 || isInDoubt) && `the error claims "${claim}"`,
    isInDoubt && !ADMITS_DOUBT.test(run.err) && 'the error does not say that the outcome is unknown',
  ].filter(Boolean);
}

/** The objections to the exit code and the output of a run. `usual.effectiveWrites` names the requests that changed the state. */
export function judgeReport(job, usual, run) {
  if (run.signal) return [`the command ends with ${run.signal}`];
  return run.code === code.ok ? judgeSuccess(job, usual, run) : judgeError(usual, run);
}
