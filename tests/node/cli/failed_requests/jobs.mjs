// The jobs of failed_requests.test.mjs, and the commands that need none.

import { execFileSync } from 'node:child_process';
import { existsSync, truncateSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';

import { code } from '../../lib/cli.mjs';
import { admit, keysOf, untilLinked } from '../../lib/cluster.mjs';
import { pattern } from '../../lib/content.mjs';
import { lacking } from '../../lib/installed.mjs';
import { tempDir } from '../../lib/scope.mjs';
import { freePort, serve } from '../../lib/server.mjs';
import { newPublisher } from '../../lib/signing.mjs';
import { until } from '../../lib/wait.mjs';

// ---- steps of a set-up ----

const write = (contents) => (scene) => scene.write(contents);
const save = (name, line) => async (scene) => { scene.values[name] = await scene.run(line); };
const api = (method, path, json) => ({ atlas }) => atlas.api(method, path, { json });

const files = write({ motd: 'hello\n', notes: 'other\n', 'site/index': 'index\n', 'site/css/main': 'main\n' });
const disk = (version) => Buffer.alloc(4096, `version ${version} `);
const largeFile = (scene) => {
  scene.write({ large: 'start' });
  truncateSync(join(scene.dir, 'large'), 33 << 20); // resumable, but mostly a hole
};
const key = (scene) => { scene.values.key = newPublisher(scene).file; };
const emptyValue = (scene) => { scene.values.empty = ''; };
const emptyKey = { env: { FIRN_SIGNING_KEY: '' }, exit: code.failed };

const declined = { when: 'not confirmed', onTerminal: true, input: 'n\n', exit: code.cancelled };
const twoUrls = { when: 'with two URLs', env: { FIRN_URL: '$url,$url/' } };

const cluster = [api('POST', '/cluster', {}),
  ({ atlas }) => until('atlas has the keys', async () => (await keysOf(atlas)).state === 'ready')];
const other = (scene) => scene.start('birch');
const peer = [other, 'connect $birch_address'];
const member = [cluster, other, async ({ atlas, nodes: { birch } }) => {
  await untilLinked(atlas, await admit(atlas, birch));
  await until('birch has the keys', async () => (await keysOf(birch)).state === 'ready');
}];

const lostVoter = [other, async ({ atlas, nodes: { birch } }) => {
  await birch.api('POST', '/cluster', { json: {} });
  await admit(birch, atlas);
  await until('atlas has the keys', async () => (await keysOf(atlas)).state === 'ready');
  await birch.stop();
  await until('atlas has no leader', async () => (await keysOf(atlas)).state === 'no_leader');
}];

const versions = (...all) => all.map((it) => ({ atlas }) => atlas.api('PUT', `/images/web/${it}`, { body: disk(it) }));
const onlyOnAtlas = ({ atlas }) => atlas.addUnreplicatedImage('web:1', disk(1));
const stable = (...all) => all.map((it) => api('PUT', '/images/web/stable', { version: `${it}` }));
const channel = [cluster, versions(1, 2, 3), stable(1, 2)];
const rollout = [channel, api('PUT', '/images/web/stable/rollout', { where: {} })];
const preload = [rollout, api('PATCH', '/images/web/stable/rollout', { preload: '3' })];
const signedChannel = [cluster, key, versions(1, 2), 'images sign web:1 --sign $key', 'images sign web:2 --sign $key',
  'images promote web:1 stable --sign $key'];
const overlay = [versions(1), 'images overlay web:1 vm.qcow2'];

const revision = [cluster, files, 'publish app motd'];
const revisions = [revision, 'publish app notes'];
const applied = ({ atlas }) => until('the follower has the revision', async () =>
  (await atlas.api('GET', '/configs/app/followers')).items[0]?.revision === 1);
function follow(scene) {
  const child = scene.atlas.spawn(['follow', 'app', join(tempDir(scene), 'copy')]);
  scene.after(() => child.kill('SIGKILL'));
}
const staged = [revision, follow, applied, 'publish app notes --stages 1 --settle 1h'];
const pauseOfStages = { observe: async ({ atlas }) => [`paused ${(await atlas.api('GET', '/configs/app/rollout')).paused}`] };
const signedRevision = [cluster, files, key, 'publish app motd --sign $key'];

const follower = {
  ignore: /\.copy\.firn/,
  mayDiffer: /reported/, // the exit code of --once describes only the folder and the commands
  observe: async ({ atlas }) => (await atlas.api('GET', '/configs/app/followers')).items.map(({ revision: number }) => `reported ${number}`),
};

const put = (path, body) => ({ atlas }) => atlas.api('PUT', path, { body });
const doc = [api('POST', '/docs', { name: 'notes' }), put('/docs/notes/entries/a', '1'), put('/docs/notes/entries/ab', '2')];
const supersededValue = [doc, async (scene) => { scene.values.hash = (await put('/docs/notes/entries/b', 'first')(scene)).hash; },
  save('author', 'docs authors --new -q'), 'docs set notes b second --author $author'];
const statusOfValue = { observe: async ({ atlas, values }) => [`value ${(await atlas.call('GET', `/api/v1/blobs/${values.hash}/status`)).status}`] };
const sharedDoc = [other, 'birch: docs new notes', 'birch: docs set notes a 1', save('ticket', 'birch: docs share -q notes')];
const keys = [cluster, put('/cluster/kv/a', '1'), put('/cluster/kv/ab', '2')];

const PASSWORD = { input: 'correct horse\n' };
const user = (line) => (scene) => scene.run(`passwd ${line}`, PASSWORD);
const asUser = { env: { FIRN_TOKEN: '' } };
const login = [user('admin'), (scene) => scene.run('login $url', { ...PASSWORD, ...asUser })];

const tokenOfAda = [(scene) => scene.run('login --user ada', { ...PASSWORD, ...asUser }), (scene) => scene.run('token new ci', asUser)];

/** A web server at $origin. It never ends its response for /slow, and counts the POST requests. */
async function origin(scene) {
  scene.posts = [];
  scene.values.origin = await serve(scene, createServer((req, res) => {
    if (req.method === 'POST') scene.posts.push(`POST ${req.url}`);
    if (req.url === '/slow') res.writeHead(200, { 'content-length': 4096 }).write('start');
    else res.end(disk(9));
  }));
}
const importer = { settings: ['--import.allowed_hosts=127.0.0.1'], env: { no_proxy: '*' } };

const transfer = [origin, save('transfer', 'add --detach -q $origin/slow')];
const ofTransfer = {
  ...importer,
  async observe({ atlas, values }) {
    const { state, priority } = await atlas.transfer(values.transfer);
    return [`transfer ${['paused', 'cancelled'].includes(state) ? state : 'active'} ${priority}`];
  },
};

async function unfinishedUpload({ atlas, values }) {
  const { headers } = await atlas.call('POST', '/api/v1/uploads', { headers: { 'tus-resumable': '1.0.0', 'upload-length': '9' } });
  values.upload = headers.get('location').split('/').at(-1);
}

const port = async ({ values }) => { values.port = await freePort(); };

async function invitation({ atlas, values }) {
  values.id = (await atlas.api('POST', '/cluster/invitations', { json: {} })).id;
}

const filesOfBirch = async ({ nodes: { birch } }) =>
  (await birch.blobs()).items.filter(({ state }) => state === 'complete').map(({ size, names }) => `birch has ${size} bytes ${names}`);
const filesOfBackup = ({ dir }) => ['firn.db', 'blobs'].filter((name) => existsSync(join(dir, 'copy', name)));
const drainOfBirch = async ({ atlas, nodes: { birch } }) =>
  [`drains ${(await atlas.api('GET', `/cluster/members/${birch.id}/drain`)).state !== 'none'}`];

// ---- the jobs ----

/**
 * The command `line`, after the steps `given`. All options are optional:
 *   when        distinguishes jobs that have the same line
 *   input, env  for the command; `settings` are flags of its node
 *   onTerminal  the command runs on a terminal
 *   exit        the usual exit code; a job that usually fails must change nothing
 *   mayExit     an exit code whose claim a fault makes true
 *   isIdle      the job usually succeeds without a change
 *   observe     returns further facts about the scene; `ignore` matches facts that differ between runs
 *   awaits      matches a change that may follow the end of the command
 *   mayDiffer   matches changes that may be added or missing if the command reports the failure
 *   omits       a case that is not run, as "REQUEST with FAULT"
 *   mayPrint    matches further lines or notes that a successful command may print after a fault
 */
const job = (line, given = [], options = {}) =>
  ({ name: options.when ? `${line} (${options.when})` : line, line, given, ...options });

export const JOBS = [
  job('add motd --tag t', [files]),
  job('add motd notes', [files]),
  job('add site', [files]),
  job('add site', [files, 'add site', write({ 'site/index': 'changed\n' })], { when: 'again' }),
  job('add -', [], { input: 'piped' }),
  job('add large', [largeFile]),
  job('add --name copy --hash $hash', [files, save('hash', 'add -q motd')]),
  job('add site', [member, files, 'birch: add site', write({ 'site/index': 'changed\n' })], { when: 'of another member', exit: code.failed }),
  job('add $origin/disk --tag t', [origin], importer),
  job('send motd', [cluster, files]),
  job('send motd site --tag t', [cluster, files]),
  job('send site --to birch', [member, files], { observe: filesOfBirch }),
  job('ticket motd', [cluster, files, 'add motd']),
  job('shares --revoke motd', [cluster, files, 'send motd']),
  job('tag t notes', [files, 'add motd --tag t', 'add notes']),
  job('untag t', [files, 'add motd --tag t']),
  job('rm motd', [files, 'add motd']),
  job('rm motd', [files, write({ copy: 'hello\n' }), 'add motd copy'], { when: 'the content has two names' }),
  job('rm motd', [files, 'add motd --tag motd'], { when: 'tagged' }),
  job('rm motd', [member, files, 'birch: add motd'], { when: 'of another member', exit: code.failed }),
  job('rm motd', [files, 'add motd', 'rm motd'], { when: 'deleted', exit: code.notFound }),
  job('rm $hash', [files, write({ copy: 'hello\n' }), 'add copy', save('hash', 'add -q motd')]),
  job('rm -q --force motd', [cluster, files, write({ copy: 'hello\n' }), 'add motd copy', 'ticket motd'], { when: 'shared' }),
  job('rm --force t', [files, 'add site --tag t']),
  job('prune --untagged', [files, 'add motd --tag t', 'add notes']),
  job('prune --superseded --fold', [supersededValue], statusOfValue),
  job('uploads rm $upload', [unfinishedUpload]),

  job('get motd -o copy', [files, 'add motd']),
  job('get t -o copy', [files, 'add motd --tag t', write({ t: 'a file with the name of the tag\n' }), 'add t'], { when: 'a tag hides a name' }),
  job('get $hash -o notes', [files, save('hash', 'add -q motd')]),
  job('get site -o copy', [files, 'add site']),
  job('get site --delete', [files, 'add site', write({ 'site/index': 'edited\n', 'site/extra': 'extra\n' })]),
  job('get site --delete --max-delete 1', [files, 'add site', write({ 'site/a': 'a', 'site/b': 'b' })], { exit: code.failed }),
  job('get site', [files, 'add site', write({ 'site/index': 'edited\n' })], { when: 'a file differs', exit: code.failed }),
  job('get $ticket -o copy --tag t', [other, files, save('ticket', 'birch: send -q site')]),
  job('get motd -o copy', [member, files, 'add motd', write({ motd: 'newer\n' }), 'birch: add motd'], { when: 'a member has a newer version' }),
  job('backup copy', [keys, files, 'add motd'], { ignore: /^file copy\//, observe: filesOfBackup, mayPrint: /of them copied now/, mayExit: 5 }),

  job('cancel $transfer', transfer, ofTransfer),
  job('pause $transfer', transfer, ofTransfer),
  job('resume $transfer', [transfer, 'pause $transfer'], ofTransfer),
  job('priority $transfer high', transfer, ofTransfer),
  job('limits --upload 1MB/s', ['limits --download 2MB/s']),
  job('schedule 10:00-11:00 --upload 1MB/s', ['schedule 08:00-09:00 --upload 2MB/s']),
  job('schedule --remove 1', ['schedule 08:00-09:00 --upload 2MB/s', 'schedule 10:00-11:00 --upload 1MB/s']),

  job('images add web:2 disk --os linux --label role=web', [versions(1), write({ disk: disk(2) })]),
  job('images add web:1 disk --copies 1 --sign $key', [cluster, key, write({ disk: disk(1) })]),
  job('images add web:1 disk', [versions(1), write({ disk: disk(2) })], { when: 'the version exists', exit: code.failed }),
  job('images add web:1 large', [largeFile]),
  job('images add web:2 disk', [put('/images/web/1', pattern(5 << 20)), write({ disk: pattern(5 << 20).fill(7, 0, 99) })], { when: 'as a delta' }),
  job('images add web:1 t', [write({ disk: disk(1) }), 'add disk --tag t']),
  job('images import web:1 $origin/disk', [origin], importer),
  job('images import web:2 $origin/disk --if-changed', [origin, 'images import web:1 $origin/disk'], { ...importer, isIdle: true }),
  job('images get web:stable -o disk', [channel]),
  job('images overlay web:stable vm.qcow2', [channel]),
  job('images overlay --unregister vm.qcow2', [overlay]),
  job('images overlay --register web:1 vm.qcow2', [overlay, 'images overlay --unregister vm.qcow2']),
  job('images commit vm.qcow2 web:2', [write({ disk: disk(1) }), 'images add web:1 disk --os linux', 'images overlay web:1 vm.qcow2',
    ({ dir }) => execFileSync('qemu-img', ['resize', '-q', join(dir, 'vm.qcow2'), '8K'])], { skip: lacking('qemu-img') }),
  job('images promote web:3 stable', [channel]),
  job('images promote web:3 stable --from 2', [channel]),
  job('images promote web:3 stable --from 1', [channel], { exit: code.failed }),
  job('images promote web:3 stable --wait', [rollout]),
  job('images promote web:3 stable --preload', [rollout]),
  job('images promote web:2 stable --sign $key', [signedChannel]),
  job('images promote web:2 stable', [signedChannel], { when: 'with an empty key', ...emptyKey }),
  job('images rollback web:stable', [channel]),
  job('images rollback web:stable --from 2', [channel]),
  job('images rollback web:stable --sign $key', [signedChannel, 'images promote web:2 stable --sign $key']),
  job('images rollback web:stable', [preload], { when: 'during a preload' }),
  job('images rollout web:stable --where site=a', [channel]),
  job('images rollout web:stable --on atlas', [channel]),
  job('images rollout web:stable --background', [channel, 'images rollout web:stable --where site=a']),
  job('images rollout web:stable --pause', [rollout]),
  job('images rollout web:stable --remove', [rollout]),
  job('images sign web:1 --sign $key', [cluster, key, versions(1)]),
  job('images copies web:1 2', [cluster, versions(1)]),
  job('images copies web none', [cluster, versions(1), 'images copies web 2']),
  job('images prefetch web:1 --on birch', [member, onlyOnAtlas], { observe: filesOfBirch, awaits: /birch has/ }),
  job('images pin web:1', [versions(1)]),
  job('images unpin web:1', [versions(1), 'images pin web:1']),
  job('images rm web:3', [channel]),
  job('images rm web:stable', [channel]),
  job('images rm web:1 --force', [overlay]),
  job('images keep web --last 1', [cluster, versions(1, 2, 3, 4), stable(1), 'images overlay web:2 vm.qcow2']),

  job('publish app motd', [cluster, files]),
  job('publish app site --message second --if-revision 1', [revision]),
  job('publish app notes --sign $key', [signedRevision]),
  job('publish app notes', [signedRevision], { when: 'with an empty key', ...emptyKey }),
  job('publish app notes --stages 1', [revision]),
  job('publish app --rollback', [revisions]),
  job('publish app --rollback --sign $key', [signedRevision, 'publish app notes --sign $key']),
  job('publish app --delete', [revision]),
  job('publish app --pause', [staged], pauseOfStages),
  job('publish app --resume', [staged, 'publish app --pause'], pauseOfStages),
  job('publish app --forget atlas', [revision, 'follow app copy --once'], follower),
  job('follow app copy --once', [cluster, files, 'publish app site'], follower),
  job('follow app copy --once', [revision, 'follow app copy --once', 'publish app notes'], { when: 'a later revision', ...follower }),

  job('docs new notes'),
  job('docs set notes a 3', [doc]),
  job('docs rm notes a', [doc]),
  job('docs rm notes a --prefix', [doc]),
  job('docs rm notes $empty --prefix', [doc, emptyValue]),
  job('docs rm notes a $empty --prefix', [doc, emptyValue], declined),
  job('docs rm notes --forget', [doc]),
  job('docs get notes a -o value', [doc, write({ value: 'older\n' })]),
  job('docs export notes -o lines', [doc, write({ lines: 'older\n' })]),
  job('docs import notes', [doc], { input: '{"key":"c","value":"3"}\n{"key":"a","delete":true}\n' }),
  job('docs policy notes nothing --except a', [doc]),
  job('docs share notes', [cluster, doc]),
  job('docs join $ticket notes', [sharedDoc]),
  job('docs sync notes', [sharedDoc, 'docs join $ticket notes'], { isIdle: true }),
  job('docs authors --new'),

  job('kv set a 3', [keys]),
  job('kv set c 3 --new', [keys]),
  job('kv set a 3 --revision 1', [keys]),
  job('kv rm a', [keys]),
  job('kv rm a --prefix', [keys]),
  job('kv txn', [keys], { input: '{"conditions": [{"key": "a", "value": "1"}], "writes": [{"key": "a", "value": "3"}]}' }),
  job('kv lock job -- touch done', [cluster], { mayDiffer: /locks\/job/ }),
  job('config set log.level=debug', [cluster]),
  job('config set --all log.level=debug', [cluster]),
  job('config set --label site=a log.level=debug', [cluster, 'cluster label atlas site=a']),
  job('config rm --all log.level', [cluster, 'config set --all log.level=debug']),

  job('connect $birch_address', [other]),
  job('disconnect birch', [peer]),
  job('ban birch', [peer]),
  job('unban $birch', [other, 'ban $birch']),
  job('services register app $origin', [origin]),
  job('services rm app', [origin, 'services register app $origin']),
  job('services call app /order --data {}', [origin, 'services register app $origin'], { observe: ({ posts }) => posts }),

  job('cluster new'),
  job('cluster new --if-needed', [cluster]),
  job('cluster invite', [cluster]),
  job('cluster withdraw $id', [cluster, invitation]),
  job('cluster join $code', [other, save('code', 'birch: cluster new -q')], { mayPrint: /^Joined the cluster\./ }),
  job('cluster label atlas rack=2', [cluster, 'cluster label atlas site=a']),
  job('cluster drain birch', [member], { observe: drainOfBirch }),
  job('cluster drain birch --undo', [member, 'cluster drain birch'], { observe: drainOfBirch }),
  job('cluster remove birch', [member]),
  job('cluster remove birch --drain', [member, files, 'birch: add motd --tag t'], { mayPrint: /^Draining birch/ }),
  job('cluster remove birch', [member, files, 'birch: add motd --tag t'], declined),
  job('cluster demote birch', [member]),
  job('cluster recover --yes', [cluster], { exit: code.failed }),
  job('cluster recover --yes', [lostVoter], { when: 'after the loss of the voter', awaits: /recoveries/ }),
  job('cluster leave', [cluster]),
  job('cluster leave --stay-closed', [cluster]),
  job('cluster leave --stay-closed', [member, onlyOnAtlas], { ...declined, when: 'an image has no other replica' }),

  job('access anyone', [cluster]),
  job('access --withdraw $hash', [cluster, files, save('hash', 'add -q motd'), 'ticket motd']),
  job('dashboard', [], { isIdle: true }),
  job('remote enable --listen 0.0.0.0:$port', [port], PASSWORD),
  job('remote disable', [port, user('admin'), 'remote enable --listen 0.0.0.0:$port']),
  job('passwd', [], PASSWORD),
  job('passwd ada', [user('admin'), user('ada --role operator')], { when: 'keeps the role', isIdle: true, input: 'another password\n' }),
  job('passwd ada --cluster --role operator', [cluster, user('admin --cluster')], PASSWORD),
  job('user rm ada --revoke', [user('admin'), user('ada --role admin'), tokenOfAda]),
  job('login $url --default', [user('admin')], { ...PASSWORD, ...asUser }),
  job('logout $url', [login], asUser),
  job('use $url', [login], asUser),
  job('token new ci'),
  job('token new ci --cluster --if-needed', [cluster]),
  job('token renew ci --days 30', [cluster, 'token new ci --cluster --days 2']),
  job('token rm ci', ['token new ci']),
  job('token rm ci --cluster', [cluster, 'token new ci --cluster']),

  job('--node birch add motd', [member, files], { observe: filesOfBirch }),
  job('images rollback web:stable', [channel], twoUrls),
  job('publish app --rollback', [revisions], twoUrls),
  job('kv set c 3 --new', [keys], twoUrls),
];

// ---- the other commands ----

export const READERS_GIVEN = [member, files, versions(1), stable(1), doc, put('/cluster/kv/a', '1'), origin,
  'add motd', 'services register app $origin'];

/** These commands change nothing. `posts` lists their requests that look like writes. */
export const READERS = [
  ...['ls', 'tags', 'uploads ls', 'images ls', 'images show web:1', 'images url web:1', 'images history web', 'transfers',
    'status', 'peers', 'peer birch', 'discovery', 'topology', 'services ls', 'services show app', 'docs ls', 'kv get a',
    'kv ls', 'config ls', 'cluster ls', 'cluster codes', 'remote status', 'user ls', 'token ls', 'publisher ls',
    'publisher refusals', 'node', 'version', 'nodes', 'doctor', 'diag', 'logs', 'audit', 'help', 'completion bash',
  ].map((line) => ({ line })),
  ...['watch', 'events', 'docs watch notes', 'kv watch'].map((line) => ({ line, isEndless: true })),
  { line: 'providers motd', exit: code.notFound },
  { line: 'verify motd', posts: ['POST /blobs/ID/verify'] },
  { line: 'ping birch --count 1', posts: ['POST /peers/$birch/ping'] },
];

/** The reason for each. */
export const NOT_TESTED = {
  'cluster prepare': 'needs no node',
  'publisher new': 'needs no node',
  restore: 'needs a stopped node; see programs/restore_faults.test.mjs',
  demo: 'starts its own nodes',
  mount: 'needs FUSE, and runs until it is stopped; see images/mount.test.mjs',
};
