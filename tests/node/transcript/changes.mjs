// The intended differences from the previous release, as the test prints them.

const CHECK_CONFIG = 'env -i $(command -v firnd) --check-config';
const CURL = 'curl -fsSk --oauth2-bearer ${FIRN_TOKEN:-$METRICS_TOKEN} $FIRN_URL';
const IMPORT = 'firn docs import texts >&2 && firn docs get texts size && firn docs rm texts size';
const PASSWD = 'echo only for this test | firn passwd';

/** @type {import('./transcript.mjs').Change[]} */
export const CHANGES = [
  {
    reason: 'The client may have begun a download of the current version on another member, so the remembered one could give a mixture.',
    upgrade: 'Resume at the immutable address, or start again.',
    steps: {
      'laptop: curl -fsSk --oauth2-bearer ${FIRN_TOKEN:-$METRICS_TOKEN} $FIRN_URL/api/v1/tags/dump/content -L -C - -o part && cksum part':
        ['exit: 0 -> 22'],
    },
  },
  {
    reason: 'An empty prefix, as from an unset variable, must not empty a document.',
    upgrade: 'Add --all.',
    steps: { 'cedar: firn docs rm --prefix queue ""': ['exit: 0 -> 2'] },
  },
  {
    reason: 'A new version without a policy gets two replicas.',
    upgrade: 'Allow twice the space, or pass `--copies 1`.',
    steps: {
      'ivy: GET /images?brief=true': [0, 1].flatMap((i) =>
        [`body.items.${i}.replicas.wanted: null -> 2`, `body.items.${i}.replicas.online: 1 -> 2`]),
    },
  },
  {
    reason: 'Every cluster uses all features, so the setting cluster.max_feature_level no longer exists.',
    upgrade: 'Remove it from the configuration file and the flags of each node, before you upgrade that node.',
    steps: {
      [`oak: ${CHECK_CONFIG} --cluster.max_feature_level=6 >&2`]: ['exit: 0 -> 2'],
      [`oak: printf 'node.name: oak\\ncluster.max_feature_level: 6\\n' >firn.yaml; ${CHECK_CONFIG} --config=firn.yaml >&2`]: ['exit: 0 -> 2'],
    },
  },
  {
    reason: 'An exclude rule that seems to mean a path, but does not apply to it, could send a secret.',
    upgrade: 'Correct the rule, or put a + line for the path before it.',
    steps: {
      [String.raw`atlas: cp -a site c; printf '%s\n' c '+ /bin/run' '/*/*' "$(dirname $PWD)/*/*/*" '/srv/*/.env' >rules; ` +
        'firn add $PWD/c --exclude-from rules >&2 && firn ls c']: ['exit: 0 -> 2'],
    },
  },
  {
    reason: 'A shared setting is not rewritten into the forms that 0.2.0 could read.',
    upgrade: 'None, unless a script compares the listed value as a string. Both forms mean the same to every node.',
    steps: { 'ivy: GET /cluster/settings': ['body.items.0.value: "90m" -> "1.5h"'] },
  },
  {
    reason: 'The client does not guess an encoding. It reads UTF-8, and UTF-16 with a byte order mark.',
    upgrade: 'Convert other input with `iconv -f ENCODING -t UTF-8`.',
    steps: {
      [`laptop: iconv -t UTF-16LE lines | ${IMPORT}`]: ['exit: 0 -> 1'],
      [`laptop: iconv -t UTF-32 lines | ${IMPORT}`]: ['exit: 0 -> 1'],
    },
  },
  {
    reason: 'A presented token is checked, even if the node has no password. Other accounts of its machine need a login.',
    upgrade: 'Remove invalid tokens from scripts. Use sudo or a token under accounts other than root and that of the node.',
    steps: { 'atlas: FIRN_TOKEN=firn_$(printf %043d 0) firn ls -q': ['exit: 0 -> 1'] },
  },
  {
    reason: 'An empty --rule, as from an unset variable, must not create an unrestricted login. --role alone removes the rules instead.',
    upgrade: 'Use --role to remove the rules of a user, and repeat --rule beside --role to keep them.',
    steps: {
      [`atlas: ${PASSWD} ben --rule ''`]: ['exit: 0 -> 2'],
      [`atlas: ${PASSWD} cleo --role viewer --rule 'images:write=ci-*' && ${PASSWD} cleo --role viewer && firn user ls | grep ci- >&2`]:
        ['exit: 0 -> 1'],
    },
  },
  {
    reason: 'A deletion must not take its configuration from a running follower by accident.',
    upgrade: 'Stop the followers first, or add --force.',
    steps: { 'atlas: firn publish --delete used': ['exit: 0 -> 1'] },
  },
  {
    reason: 'Hosts that verify signatures would ignore an unsigned change of a signed name.',
    upgrade: 'Give the key, or add --unsigned.',
    steps: { 'atlas: env -u FIRN_SIGNING_KEY firn images add signed:2 used': ['exit: 0 -> 1'] },
  },
  {
    reason: 'Tokens and invitations end with the user who has created them.',
    upgrade: 'Replace those that jobs still use, before you remove the user.',
    steps: { 'atlas: firn user rm dora && firn token ls | grep ^nightly >&2': ['exit: 0 -> 1'] },
  },
  {
    reason: 'A deletion that withdraws a value has succeeded, even if another author has deleted the key first.',
    upgrade: 'Read the key first, or send If-Match, to learn whether it exists.',
    steps: { 'atlas: firn docs rm secrets password': ['exit: 4 -> 0'] },
  },
  {
    reason: 'A cluster ignores the writes of guests to its documents, so such a ticket promised what did not happen.',
    upgrade: 'Share the document without --write, or share a document of your own.',
    steps: { 'cedar: firn docs share -q --write metadata': ['exit: 0 -> 1'] },
  },
  {
    reason: 'A share delivers only the current value of each key, so that a deleted secret does not reach a later guest.',
    upgrade: 'Read superseded values on a member.',
    steps: {
      'oak: firn docs get reports status --author $atlas_author': ['exit: 0 -> 6'],
      'oak: firn docs export reports --author $atlas_author': ['exit: 0 -> 6'],
    },
  },
  {
    reason: 'A node without a cluster shares nothing with the local network.',
    upgrade: 'Form a cluster if the nodes must exchange names, images or the shared documents.',
    steps: {
      "oak: firn status | sed -E 's/[0-9.]+ ([KMGTP]i)?B/SIZE/g'": [
        'out.3.0: "cluster    none: any node on the local network shares the documents (`firn cluster new` creates a cluster)"' +
        ' -> "cluster    none (`firn cluster new` creates a cluster)"'],
    },
  },
  {
    reason: 'The list of files is that of the cluster, and has one item for each name.',
    upgrade: 'Pass --here or here=true for the list of what one node stores.',
    steps: {
      'laptop: firn ls -q | wc -l': ['out.0.0: "3" -> "4"'],
      [`laptop: ${CURL}/api/v1/files | grep -c held_bytes`]: ['exit: 0 -> 1'],
    },
  },
  {
    reason: 'The content of a deleted or replaced file becomes cache, so that it can be restored for a week.',
    upgrade: 'Run `firn prune`, or delete the content by its hash, to free its space at once.',
    steps: { 'laptop: HEAD /blobs/$NUMBERS': ['status: 404 -> 200'] },
  },
  {
    reason: 'The name of a file belongs to the list of files, and not to its blob.',
    upgrade: 'Subscribe to the event `file` for the names of changed and deleted files.',
    steps: {
      'laptop: GET /events?types=blob_added,blob_removed,tag':
        ['events loses {"event":"blob_removed","hash":"$NUMBERS","file_name":"numbers.txt"}'],
    },
  },
  {
    reason: 'A deleted file must not remain downloadable, so the deletion of any of its names revokes a share.',
    upgrade: 'Run `firn ticket` again if the content should stay shared under another name.',
    steps: {
      'cedar: GET /shares?content=$PHOTO':
        ['body.items loses {"id":"$PHOTO","kind":"file","name":"photo.bak","size":6,"created":"$TIME","expires":"$TIME","downloads":0}'],
    },
  },
  {
    reason: 'A name has one version, so `firn rm --name` no longer exists.',
    upgrade: 'Remove a file by its name, and a former version or a download by its hash.',
    steps: {
      'ivy: firn ls --why draft': ['out.1.2: "firn rm ed022e30cd --name draft.bak" -> "firn rm ed022e30cd"'],
      'cedar: echo second >plan.txt; firn add plan.txt && firn rm $PLAN --name plan.txt': ['exit: 0 -> 2'],
    },
  },
];
