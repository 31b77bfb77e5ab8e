// The invariants of the model, and the error that reports a violated one.

const INVARIANTS = {
  1: 'Acknowledged content stays readable until a command deletes it, a command reports its loss, ' +
    'or the test destroys every copy.',
  2: 'A channel gives exactly the promoted bytes, or an error. An outdated answer carries a warning.',
  3: 'An overlay reads the same bytes as long as it exists.',
  4: 'A node stays within its quota, and refuses nothing that would fit after eviction.',
  5: 'When everything is deleted, all space returns.',
  6: 'A valid command succeeds on a healthy cluster. The client never crashes or hangs.',
  7: 'Replicas, rollouts and labels are as the commands have requested.',
  8: 'A release succeeds only if its hosts have the content, except for tolerated ones. A rollback wins.',
  9: 'A counted replica and a finished drain survive a power cut. A failing disk gives no wrong bytes, ' +
    'and a stall is reported.',
  10: 'All members accept the users and tokens of the cluster, and none accepts a revoked one.',
  11: 'After a return to snapshots, all nodes have the same keys, at the latest after the recovery that a finding ' +
    'names. Before it, no other node loses a write. No revision is issued again.',
  12: 'Connected members share one recovery. Two leaders that reach each other are reported within a minute, and one ' +
    'further recovery unites them. A node saves exactly the writes that it loses, and reports the file.',
  13: 'The last write or deletion of a file wins. A read gives no older version than a responding member knew, ' +
    'and connected nodes list the same files.',
  14: 'A member releases a file only after its deletion, or when other members have the copies. A connected cluster ' +
    'holds each file exactly files.copies times.',
};

export class Violation extends Error {
  /** `symptom` contains no name or number, so that equal faults can be counted. */
  constructor(invariant, symptom, detail) {
    super(`invariant ${invariant}: ${INVARIANTS[invariant]}\n  ${symptom}: ${detail}`);
    this.symptom = `invariant ${invariant}: ${symptom}`;
  }
}

/** Like Promise.all(), but waits for all promises, and throws all their errors in one AggregateError. */
export async function allOf(promises) {
  const errors = (await Promise.allSettled(promises)).filter(({ status }) => status === 'rejected')
    .flatMap(({ reason }) => reason.errors ?? reason);
  if (errors.length > 0) throw new AggregateError(errors);
}

/** Whether the output of a command contains `name` as a word. */
export const mentions = (text, name) => new RegExp(`(?<![\\w-])${name}(?![\\w-])`).test(text);
