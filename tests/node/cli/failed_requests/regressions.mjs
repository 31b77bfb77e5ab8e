// The cases of failed_requests.test.mjs that have once shown a defect. Every sample includes them.

const ERROR = ['502', 'a foreign 404'];
const LOST = ['a close after the node acts'];

/** The name of a job -> the failing request -> its faults, which are keys of FAULTS. */
export const REGRESSIONS = {
  // The error of a read was taken for its answer.
  'images rollback web:stable (during a preload)': { 'GET /images/web/stable/rollout': ERROR },
  'images promote web:2 stable (with an empty key)': { 'GET /images/web/2 #2': ERROR },
  'publish app notes (with an empty key)': { 'GET /configs/app/revisions': ERROR },
  'cluster leave --stay-closed (an image has no other replica)': { 'GET /cluster': ERROR, 'GET /cluster/members/$atlas/drain': ERROR },
  'config set log.level=debug': { 'GET /node': ERROR },

  // Another server's response was taken for the node's.
  'docs get notes a -o value': { 'GET /docs/notes/entries/a': ['foreign JSON'] },

  // A write whose response was lost counted as done, or as not done.
  'images add web:2 disk (as a delta)': { 'POST /image-uploads': LOST },
  'images overlay web:stable vm.qcow2': { 'POST /overlays': ERROR },
  'images prefetch web:1 --on birch': { 'POST /nodes/birch/api/v1/transfers': LOST },
  'send site --to birch': { 'POST /nodes/birch/api/v1/transfers': LOST },
  'login $url --default': { 'POST /session': LOST },
  'logout $url': { 'DELETE /session': LOST },
  'user rm ada --revoke': { 'POST /credentials/revoke': LOST },
};
