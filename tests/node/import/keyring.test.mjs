// Imports that verify a vendor's signature on the sums file.

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { addMember, startCluster } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { LISTED, startImport, untilEnded, untilTransfer } from '../lib/imports.mjs';
import { lacking } from '../lib/installed.mjs';
import { digest, file, inOrder, startOrigin } from '../lib/origin.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const skip = lacking('gpg', 'gpg-agent', 'gpgv');
const scope = fileScope();
const home = tempDir(scope);
const PAST = '--faked-system-time=20200101T000000!';
const keys = {}; // name -> fingerprint
let origin, node, other, keyring;

const gpg = (args, input) => execFileSync('gpg',
  ['--homedir', home, '--batch', '--pinentry-mode=loopback', '--passphrase=', ...args], { input, stdio: 'pipe' });
const sign = (name, mode, text, ...options) => gpg([PAST, '-u', keys[name], ...options, mode], text);
const clearsign = (name, text, ...options) => `${sign(name, '--clearsign', text, ...options)}`;

function save(name, content) {
  writeFileSync(join(home, name), content);
  return join(home, name);
}

before(async () => {
  if (skip) return;
  scope.after(() => spawnSync('gpgconf', ['--homedir', home, '--kill', 'gpg-agent']));
  for (const name of ['vendor', 'expired', 'revoked', 'unknown', 'rsa']) {
    const status = gpg([PAST, '--status-fd=1', '--quick-generate-key', name,
      name === 'rsa' ? 'rsa2048' : 'ed25519', 'sign', name === 'expired' ? '1d' : 'never']);
    keys[name] = /KEY_CREATED \w (\w+)/.exec(status)[1];
  }
  gpg([PAST, '--quick-add-key', keys.vendor, 'ed25519', 'sign', 'never']);
  origin = await startOrigin(scope);
  [node] = await startCluster(scope, 1, { options: { args: [LISTED] } });
  other = await addMember(scope, node, { args: [LISTED] });
  keyring = save('vendor.gpg', gpg(['--export', keys.vendor]));
});

/** Serve a new disk. `serveSums(text, suffix)` serves its sums file, or a file beside it. */
function release(name) {
  const disk = Buffer.concat([Buffer.from(name), noise(50_000)]);
  const url = origin.serve(`/${name}/disk.raw`, file(disk));
  const checksum = `${origin.url}/${name}/SUMS`;
  return {
    disk, url, checksum,
    line: `${digest(disk)}  disk.raw\n`,
    serveSums: (text, suffix = '') => origin.serve(`/${name}/SUMS${suffix}`, file(Buffer.from(text))),
    args: ['images', 'add', `${name}:1`, url, '--checksum', checksum],
    downloads: () => origin.requests.filter((request) => request.url === `/${name}/disk.raw`).length,
  };
}

const signerOf = async (at, name) => (await at.api('GET', `/images/${name}/1`)).origin.signed_by;

test('a clear-signed sums file is verified, and the primary key is recorded', { skip }, async () => {
  const { line, serveSums, args, url, checksum, downloads } = release('clear');
  serveSums(`${digest('other', 'sha512')}  disk.raw\n${clearsign('vendor', line)}`);
  const armored = ['rsa', 'vendor'].map((name) => gpg(['--armor', '--comment=a: b', '--export', keys[name]]));
  await node.succeed([...args, '--keyring', save('both.asc', armored.join('Text\n').replaceAll('\n', '\r\n'))]);
  new Contract().checkData('Image', await node.api('GET', '/images/clear/1'));
  assert.match(await node.output(['images', 'show', 'clear:1']), new RegExp(`^sums key\t${keys.vendor}$`, 'm'));
  await node.succeed([...args, '--keyring', keyring]);
  assert.equal(downloads(), 1);
  await node.succeed(['add', url, '--checksum', checksum, '--keyring', keyring]);
});

test('a detached signature is found beside the sums file', { skip }, async () => {
  for (const [suffix, ...options] of [['gpg'], ['sign', '--armor'], ['asc', '--armor', '--textmode'], ['sig']]) {
    const { line, serveSums, args } = release(suffix);
    serveSums(line);
    serveSums(sign('vendor', '--detach-sign', line, ...options), `.${suffix}`);
    await node.succeed([...args.with(5, `${args[5]}?token=1`), '--keyring', keyring]);
    assert.equal(await signerOf(node, suffix), keys.vendor);
  }
});

test('only the signed text of a clear-signed copy beside the sums file counts', { skip }, async () => {
  const { line, serveSums, args } = release('copy');
  serveSums(line);
  serveSums(line + clearsign('vendor', `${digest('other')}  disk.raw\n`), '.asc');
  await node.fails([...args, '--keyring', keyring], code.mismatch, /checksum does not match/);
  serveSums(clearsign('vendor', line), '.asc');
  await node.succeed([...args, '--keyring', keyring]);
  assert.equal(await signerOf(node, 'copy'), keys.vendor);
});

test('a sums file without a valid signature publishes nothing', { skip }, async () => {
  const { line, serveSums, args, downloads } = release('bad');
  const unrelated = `${digest('a')}  a.raw\n${digest('b')}  b.raw\n`;
  const byRevoked = clearsign('revoked', line);
  gpg(['--import'], readFileSync(join(home, 'openpgp-revocs.d', `${keys.revoked}.rev`), 'utf8').replace(':-----', '-----'));
  const all = save('all.gpg', gpg(['--export', keys.vendor, keys.expired, keys.revoked, keys.rsa]));
  for (const [message, sums, signature] of [
    [/not clear-signed, and the server has no signature/, line],
    [/not in the keyring/, clearsign('unknown', line)],
    [/the key has expired/, clearsign('expired', line)],
    [/the key is revoked/, byRevoked],
    [/signature by the key \w+ has expired/, clearsign('vendor', line, '--default-sig-expire=1d')],
    [/weak hash/, clearsign('rsa', line, '--digest-algo=SHA1')],
    [/does not match/, clearsign('vendor', unrelated).replace(unrelated, line)],
    [/disk\.raw/, line + clearsign('vendor', unrelated) + line],
    [/not verified/, clearsign('vendor', unrelated) + clearsign('unknown', line)],
    [/does not match/, line, sign('vendor', '--detach-sign', unrelated)],
    [/cannot verify/, line, sign('vendor', '--sign', unrelated)],
    [/cannot verify/, line, 'not a signature'],
  ]) {
    serveSums(sums);
    serveSums(signature ?? '', '.gpg');
    const result = await node.cli([...args, '--keyring', all]);
    assert.notEqual(result.code, code.ok, `${message}`);
    assert.match(result.err, message);
  }
  assert.equal(downloads(), 0);
  assert.equal((await node.call('GET', '/api/v1/images/bad/1')).status, 404);
});

test('a revocation counts wherever it was appended to the keyring', { skip }, async () => {
  const { line, serveSums, args, downloads } = release('appended');
  for (const name of ['primary', 'parent']) {
    const status = gpg([PAST, '--status-fd=1', '--quick-generate-key', name, 'ed25519', 'sign', 'never']);
    keys[name] = /KEY_CREATED \w (\w+)/.exec(status)[1];
  }
  gpg([PAST, '--quick-add-key', keys.parent, 'ed25519', 'sign', 'never']);
  const [byPrimary, bySubkey] = [clearsign('primary', line), clearsign('parent', line)];
  const names = [keys.primary, keys.parent, keys.vendor];
  const [binary, armored] = [gpg(['--export', ...names]), gpg(['--armor', '--export', ...names])];
  const certificate = readFileSync(join(home, 'openpgp-revocs.d', `${keys.primary}.rev`));
  gpg(['--import'], `${certificate}`.replace(':-----', '-----'));
  gpg(['--command-fd=0', '--edit-key', keys.parent], 'key 1\nrevkey\ny\n0\n\ny\nsave\n');
  const revoked = gpg(['--export', keys.primary, keys.parent]);
  const withKeys = (...parts) => [...args, '--keyring', save('appended', Buffer.concat(parts))];
  for (const [sums, ...parts] of [
    [byPrimary, armored, certificate], [byPrimary, binary, certificate],
    [byPrimary, armored, revoked], [bySubkey, binary, revoked],
  ]) {
    serveSums(sums);
    await node.fails(withKeys(...parts), code.mismatch, /the key is revoked/);
  }
  assert.equal(downloads(), 0);
  serveSums(clearsign('vendor', line));
  await node.succeed(withKeys(binary, certificate, revoked));
});

test('an unverified import of the same file is no substitute', { skip }, async () => {
  const { line, serveSums, args, downloads } = release('shared');
  serveSums(line);
  await other.succeed(args);
  await node.succeed(args);
  await node.fails([...args, '--keyring', keyring], code.mismatch, /not verified/);
  assert.deepEqual([await signerOf(node, 'shared'), downloads()], [undefined, 1]);

  serveSums(clearsign('vendor', line));
  await node.succeed([...args, '--keyring', keyring]);
  assert.deepEqual([await signerOf(node, 'shared'), downloads()], [keys.vendor, 2]);
  await until('the other node has the record', async () => await signerOf(other, 'shared') === keys.vendor);
});

test('an import that a restart interrupts still records the key', { skip }, async () => {
  const { disk, line, serveSums, url, checksum } = release('restart');
  serveSums(clearsign('vendor', line));
  origin.serve('/restart/disk.raw', inOrder(file(disk, { upTo: 20_000, then() {} }), file(disk)));
  const transfer = await startImport(node, 'restart/1', { url, checksum, keyring: readFileSync(keyring, 'base64') });
  await untilTransfer(node, transfer.id, 'bytes arrive', (it) => it.bytes_done > 0);
  await node.stopAndRestart();
  assert.equal((await untilEnded(node, transfer)).state, 'completed');
  assert.equal(await signerOf(node, 'restart'), keys.vendor);
});

test('an unusable keyring, or a node without gpgv, is an error', { skip }, async (t) => {
  const { line, serveSums, args, url, checksum } = release('usage');
  serveSums(clearsign('vendor', line));
  for (const content of ['', 'text', gpg(['--export-secret-keys', keys.vendor])])
    await node.fails([...args, '--keyring', save('wrong', content)], code.usage, /must contain OpenPGP public keys/);
  await node.fails([...args.slice(0, 4), '--keyring', keyring], code.usage, /needs --checksum/);
  for (const json of [{ checksum, keyring: '' }, { checksum, keyring: '/etc/keys.gpg' }, { keyring: 'AAAA' }])
    assert.equal((await node.call('POST', '/api/v1/imports', { json: { url, ...json } })).status, 400);
  const bare = await Firnd.start(t, { args: [LISTED], env: { PATH: home } });
  assert.match((await bare.cli([...args, '--keyring', keyring])).err, /needs gpgv on the node/);
});
