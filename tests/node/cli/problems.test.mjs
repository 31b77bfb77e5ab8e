// The error messages of firn: every problem code through a fake node, and the common
// mistakes on real nodes. UPDATE=1 rewrites docs/reference/errors.md and docs/troubleshooting.md.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, startNode, startNodes } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { fakeNode } from '../lib/fake_node.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { PASSWORD, setPassword } from '../lib/login.mjs';
import { findingCodes, problems } from '../lib/problems.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

/** Scripts depend on these exit codes. */
function exitCode({ code: name, status }) {
  if (name === 'node_unreachable') return code.noNode;
  if (name === 'hash_mismatch') return code.mismatch;
  if (name.startsWith('invalid_')) return code.usage;
  return { 404: code.notFound, 504: code.timeout }[status] ?? code.failed;
}

const DIAL = 'peer 3d0711c295 at 192.0.2.7:8421: cannot connect: dial 3d0711c295 (/iroh-bytes/4)';

// Details as the node sends them. For other codes the fake node sends the generic detail.
const details = {
  invalid_request: 'the name must have 1 to 64 bytes',
  partial_upload: 'Content-Range is bytes 0-9/20',
  origin_not_allowed: 'Origin is https://example.org',
  host_not_allowed: 'Host is example.org',
  route_not_found: '/api/v1/node',
  method_not_allowed: 'the method is GET, but the path allows only PUT, DELETE',
  unsupported_media_type: 'Content-Type is text/plain',
  token_required: 'the token "ci" has expired',
  login_failed: 'the password is wrong, or the user admin does not exist',
  too_many_failures: 'too many wrong passwords from 192.0.2.7: wait 4 s',
  owner_required: 'only the owner of the node may set the first password',
  scope_missing: 'the request needs the scope blobs:write',
  user_not_found: 'nope',
  token_not_found: 'nope',
  kv_not_found: 'nope',
  cluster_not_found: 'not found',
  cluster_refused: 'the code was used already',
  blob_tagged: `${'ab'.repeat(32)}: in conflict with the present state`,
  last_replica: 'This file is the image x:1, and no other node has confirmed that it keeps a replica.',
  precondition_failed: 'its revision is 7',
  too_large: 'http.max_upload_bytes is 1000',
  blob_not_found: DIAL,
  fetch_failed: DIAL,
  fetch_timeout: DIAL,
  node_unreachable: DIAL,
  peer_unreachable: DIAL,
  peer_timeout: DIAL,
};

/** The result of `firn node ARGS` when the node responds with `problem`. */
async function provoke(t, problem, ...args) {
  const detail = details[problem.code] ?? 'nope: not found';
  const fake = await fakeNode(t, {
    'GET /api/v1/node': {
      status: problem.status, type: 'application/problem+json',
      headers: problem.status === 429 ? { 'Retry-After': '4' } : {},
      json: { ...problem, detail, request_id: 'abcdef-1' },
    },
  });
  return fake.cli(['node', ...args]);
}

const named = (name) => problems.find((problem) => problem.code === name);

test('every problem code gives a sentence, advice for the command line, and its exit code',
  async (t) => {
    for (const problem of problems) {
      const got = await provoke(t, { ...problem, hint: 'THE HINT OF THE API.' });
      const [statement, ...advice] = got.err.trimEnd().split('\n');
      const context = `${problem.code}: ${got.err}`;
      assert.equal(got.code, exitCode(problem), context);
      assert.match(statement, /^firn: [A-Z]\S*( \S+){2,}\.$/, context);
      assert.ok(advice.length > 0, context);
      for (const line of advice) assert.match(line, /^ +[A-Z`].*\.$/, context);
      assert.doesNotMatch(got.err,
        /\/api\/v1|`detail`|THE HINT|\b(GET|HEAD|PUT|POST|PATCH|DELETE)\b/, context);
      assert.doesNotMatch(got.err,
        /Retry-After|Content-|If-Match|ETag|Authorization|X-Firn|\b(Allow|Host|Origin)\b/, context);
      assert.doesNotMatch(got.err, /iroh-bytes|192\.0\.2\.7|not found|present state/, context);
    }
  });

test('--verbose adds addresses and protocol names', async (t) => {
  const got = await provoke(t, named('fetch_failed'), '--verbose');
  assert.ok(got.err.includes(`Details: ${DIAL}\n`), got.err);
});

test('a throttled login says how long to wait', async (t) => {
  assert.match((await provoke(t, named('too_many_failures'))).err, /Try again in 4 s\./);
});

test('an unknown code is reported with the title and hint of the node', async (t) => {
  const got = await provoke(t, { code: 'new', status: 409, title: 'It is new', hint: 'Wait.' });
  assert.equal(got.err, 'firn: It is new.\n      Wait.\n');
});

test('docs/reference/errors.md lists every problem code', () => {
  const rows = problems.toSorted((a, b) => (a.code < b.code ? -1 : 1)).map((p) =>
    `| \`${p.code}\` | ${p.status} | ${p.retryable ? 'yes' : 'no'} | ${p.title}. | ${p.hint} | ` +
    `${exitCode(p)} |\n`);
  const page = `# Error codes

<!-- Generated from server/http/problem.h by tests/node/cli/problems.test.mjs with UPDATE=1. -->

The REST API reports an error as a problem document (RFC 9457) of type
\`application/problem+json\`. Programs should compare its \`code\`, which is stable. The
\`title\` (the meaning below), \`detail\` and \`hint\` are for people and may change.
*Retryable* means that the same request may succeed later.

\`firn\` prints the title with advice for the command line, and ends with the
[exit code](cli.md) in the last column. \`--verbose\` adds addresses, protocol names and
attempts. \`firn services call\` has [exit codes of its own](../services.md#exit-codes).

| Code | Status | Retryable | Meaning | Hint | Exit code |
|---|---|---|---|---|---|
${rows.join('')}`;
  const path = new URL('../../../docs/reference/errors.md', import.meta.url);
  if (process.env.UPDATE) writeFileSync(path, page);
  assert.equal(readFileSync(path, 'utf8'), page, 'run with UPDATE=1');
});

const repository = (path) => new URL(`../../../${path}`, import.meta.url);

test('docs/troubleshooting.md has an entry for every finding', () => {
  const entries = (severity) => findingCodes.filter((it) => it.severity === severity)
    .toSorted((a, b) => (a.code < b.code ? -1 : 1))
    .map((it) => `- \`${it.code}\` (${it.check}): ${it.title}. ${it.command ? `${it.remedy.slice(0, -1)}: \`${it.command}\`.` : it.remedy}\n`)
    .join('');
  const [symptoms] = readFileSync(repository('docs/troubleshooting.md'), 'utf8').split(/^## Findings$/m);
  const page = `${symptoms}## Findings

<!-- The rest of this page is generated by tests/node/cli/problems.test.mjs with UPDATE=1. -->

\`firn doctor\` (checks in parentheses), the dashboard, \`firn status --json\` and the gauge \`firn_findings\`
report these findings. For failed requests, see [Error codes](reference/errors.md).

### Only in \`firn doctor\`

- node: Run \`sudo systemctl start firnd\` and read \`journalctl -u firnd\`, or correct \`FIRN_URL\`.
- login: Use \`sudo\` on the node's machine, or \`firn login\`.
- buffers, firewall: See [Networking](networking.md).
- time: Synchronize the clock with NTP.

### Critical

\`firn doctor\` exits with 1.

${entries('critical')}
### Errors

${entries('error')}
### Warnings

${entries('warning')}
### Notices

These states may be intended or temporary, so only \`firn doctor\` warns.

${entries('notice')}`;
  if (process.env.UPDATE) writeFileSync(repository('docs/troubleshooting.md'), page);
  assert.equal(readFileSync(repository('docs/troubleshooting.md'), 'utf8'), page, 'run with UPDATE=1');
  assert.doesNotMatch(readFileSync(repository('server/findings/codes.inc.h'), 'utf8'), /\/api\/v1/);
  for (const { remedy } of findingCodes) assert.doesNotMatch(remedy, /`|\bfirn /, 'the dashboard shows it');
});

test('the checks use exactly the codes of the table', () => {
  const source = ['api/status/findings.c', ...readdirSync(repository('server/findings')).map((name) => `findings/${name}`)]
    .filter((name) => name.endsWith('.c')).map((name) => readFileSync(repository(`server/${name}`), 'utf8')).join('');
  const used = [...source.matchAll(/\bFINDING_(?!CODES)(\w+)/g)].map(([, name]) => name.toLowerCase());
  assert.deepEqual(new Set(used), new Set(findingCodes.map((it) => it.code)));
});

// ---- real nodes ----

test('errors of passwords and logins name the user, the role and the remedy', async (t) => {
  const node = await startNode(t, { name: 'atlas' });
  // Without input, a command that asked for the password first would end with a usage error.
  await node.fails(['passwd'], code.failed, process.getuid() === 0
    ? /^firn: Setting a password needs the node's owner token.*\n +Set FIRN_DATA_DIR/
    : /^firn: Setting the first password needs root.*\n +Run `sudo firn passwd`/);
  await setPassword(node);
  await setPassword(node, PASSWORD, 'vera', 'viewer');
  const env = { HOME: tempDir(t) };
  await node.fails(['login'], code.failed, /^firn: Wrong password for admin\.\n$/,
    { env, input: 'wrong password\n' });
  await node.succeed(['login', '--user', 'vera'], { env, input: `${PASSWORD}\n` });
  await node.fails(['untag', 'x'], code.failed,
    /blobs:write.*\n +The role operator has this scope.*\n.*stored login; `firn logout`/, { env });
});

test('a problem states its cause in fields, so the client needs no particular sentence', async (t) => {
  const node = await Firnd.start(t);
  const problemOf = async (method, path, options) => (await node.call(method, `/api/v1${path}`, options)).body;
  const headers = { authorization: `Bearer ${await node.newToken('reader', 'node:read')}` };
  for (const [body, exit, message] of [
    [await problemOf('GET', '/node?novel=1'), code.usage, /too old/],
    [await problemOf('POST', '/docs', { json: { novel: 1 } }), code.usage, /too old/],
    [await setPassword(node).then(() => problemOf('DELETE', '/tags/x', { headers })), code.failed, /The role operator has this scope/],
  ]) {
    const fake = await fakeNode(t, { 'GET /api/v1/node': { status: body.status, json: { ...body, detail: 'reworded' } } });
    await fake.fails(['node'], exit, message);
  }
});

test('errors of clusters name the node and the next command', async (t) => {
  const [atlas, birch, cedar] =
    await startNodes(t, ['atlas', 'birch', 'cedar']);
  for (const command of ['leave', 'invite'])
    await atlas.fails(['cluster', command], code.notFound, /This node is not in a cluster\./);
  const invitation = await atlas.quiet('cluster', 'new');
  assert.equal((await birch.cli(['cluster', 'join', invitation])).err,
    'Joined the cluster of atlas (2 nodes).\n');
  await cedar.fails(['cluster', 'join', invitation], code.failed,
    /^firn: This invitation was already used\. Run `firn cluster invite` on atlas\.\n$/);
  await atlas.fails(['cluster', 'new'], code.failed,
    /already in a cluster\.\n +To add a node, run `firn cluster invite`\./);
  await atlas.fails(['kv', 'get', 'nope'], code.notFound,
    /^firn: No key "nope"\. See `firn kv ls`\.\n$/);

  const { id } = await atlas.api('POST', '/cluster/invitations', { json: { reusable: true } });
  const { err } = await atlas.cli(['cluster', 'remove', 'birch']);
  assert.match(err, new RegExp(`reusable invitations were revoked.*\\n  ${id.slice(0, 10)}, created`));
  assert.match(err, /`firn cluster invite --reusable` creates a new one\./);
});

test('with cluster.secret, invite advises keeping the setting and creating a member list', async (t) => {
  const node = await Firnd.start(t); // with a random cluster.secret
  await node.fails(['cluster', 'invite'], code.failed,
    /same cluster\.secret is a member\. To use invitations, keep the setting, and run `firn cluster new` on one node/);
});

test('rm of a file in a folder names the folder', async (t) => {
  const node = await startNode(t, { name: 'atlas' });
  const cwd = tempDir(t);
  mkdirSync(join(cwd, 'photos'));
  writeFileSync(join(cwd, 'photos', 'cat.jpg'), 'cat');
  const folder = await node.output(['add', '-q', 'photos'], { cwd });
  const [{ hash }] = (await node.api('GET', `/collections/${folder}`)).items;
  await node.fails(['rm', hash], code.failed,
    new RegExp(`The file is part of "photos"\\. Remove that instead\\.\\n.*\`firn rm ${folder.slice(0, 12)}\`\\.\\n$`));
});

test('get reports an interruption, a revoked share and an offline sender', async (t) => {
  const [grove, atlas] = await Promise.all([startNode(t, { name: 'grove' }), startNode(t, { name: 'atlas' })]);
  await grove.quiet('cluster', 'new');
  const { hash } = await grove.addBytes(noise(8 << 20));
  const ticket = await grove.ticket(hash);
  const child = atlas.spawn(['get', ticket, '--max-rate', '200kB/s']);
  await until('the download has begun', async () =>
    (await atlas.api('GET', '/transfers')).items.some((one) => one.bytes_done > 0));
  child.kill('SIGINT');
  const stopped = await child.done;
  assert.equal(stopped.code, code.cancelled);
  assert.match(stopped.err, /^firn: Stopped at \d+ %\. Run the command again to resume\.\n$/);

  await grove.quiet('access', '--withdraw', hash);
  await atlas.fails(['get', ticket], code.notFound,
    /does not have this file, or does not share it.*\n.*`firn send`.*\n.*expires or is revoked/);

  const birch = await startNode(t, { name: 'birch' });
  await admit(grove, birch);
  await until('birch knows the name of grove', async () =>
    (await birch.peerNamed(grove.id))?.name === 'grove');
  await grove.stop();
  const [plain, verbose] = await Promise.all(
    [[], ['--verbose']].map((option) => birch.cli(['get', ticket, ...option])));
  assert.equal(plain.err, 'firn: grove is offline, and no other node has this file.\n');
  assert.match(verbose.err, /\n +Details: .*127\.0\.0\.1/);
});
