// `firn rm` with identical contents: its advice, its refusals, and its notes about what remains.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { formCluster } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';
import { untilDeleted } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

test('removing one reference', async (t) => {
  const node = await Firnd.start(t, { cluster: '' });
  const dir = realpathSync(tempDir(t));
  await formCluster([node]);
  await node.succeed(['docs', 'new', 'team']);
  const add = async (name, body) => (await node.api('PUT', `/files/${encodeURIComponent(name)}`, { body })).hash;
  const addFolder = (command, name, ...contents) => {
    mkdirSync(join(dir, name));
    contents.forEach((body, i) => writeFileSync(join(dir, name, `file${i}`), body));
    return node.succeed([command, join(dir, name)]);
  };
  const read = async (what) => (await node.succeed(['get', what, '-o', '-'])).out;
  const holdsOf = async (hash) => (await node.api('GET', `/blobs/${hash}/holds`)).holds;
  const kindsOf = async (hash) => (await holdsOf(hash)).map(({ kind }) => kind).join();
  const refusalOf = async (...words) => {
    const result = await node.cli(['rm', ...words]);
    assert.equal(result.code, code.failed);
    return result.err;
  };
  const addBase = async (name, { isMoved }) => {
    const image = await node.addImage(`${name}:1`);
    writeFileSync(join(dir, name), 'an overlay');
    await node.succeed(['images', 'overlay', '--register', image.ref, join(dir, name)]);
    if (isMoved) {
      rmSync(join(dir, name));
      await until('the registration ends', async () => !(await node.api('GET', '/overlays')).items.some((it) => it.name === name));
    }
    await node.succeed(['images', 'rm', image.ref]);
    await until('the version is released', async () => await kindsOf(image.hash) === (isMoved ? 'doubt' : 'overlay,base'));
    return image;
  };

  await t.test('the command for one name spares an identical file', async () => {
    const old = await add('app.conf', 'old');
    for (const name of ['app.conf.bak', '-a b']) await add(name, 'old');
    await add('app.conf', 'new');
    assert.deepEqual((await holdsOf(old)).map(({ release }) => release), ["firn rm -- '-a b'", 'firn rm app.conf.bak']);
    await node.succeed(['rm', '--', '-a b']);
    await node.succeed(['prune']);
    assert.deepEqual([await read('app.conf'), await read('app.conf.bak')], ['new', 'old']);
  });

  await t.test('the command says that a blob outlasts its file', async () => {
    const { hash } = await node.api('PUT', '/blobs?name=upload', { body: 'kept by its hash' });
    const command = `firn rm ${hash.slice(0, 10)}`;
    assert.match((await node.succeed(['rm', 'upload'])).err, new RegExp(`as a blob.*${command}`));
    await node.fails(['rm', 'upload'], code.notFound, new RegExp(`still has a blob.*${command}`));
    await node.succeed(command.split(' ').slice(1));
    assert.equal((await node.call('GET', `/api/v1/blobs/${hash}/status`)).status, 404);
  });

  await t.test('force is advised only against tags, and a name spares a value', async () => {
    const hash = await add('motd', 'hello');
    await node.succeed(['tag', 'mine', 'motd']);
    assert.match(await refusalOf(hash), /a tag, mine\. `firn rm --force` removes the file together with its tags\./);
    await node.succeed(['docs', 'set', 'team', 'greeting', 'hello']);
    assert.match(await refusalOf(hash), /^(?![^]*force).*the hold "document" for team/);
    assert.doesNotMatch(JSON.stringify((await node.call('DELETE', `/api/v1/blobs/${hash}`)).body), /force/);
    await node.succeed(['rm', '--force', 'motd', 'mine']);
    await node.succeed(['prune']);
    assert.equal(await kindsOf(hash), 'document');
    assert.equal((await node.succeed(['docs', 'get', 'team', 'greeting'])).out, 'hello');
  });

  await t.test('a name does not take a replica or a base with it', async () => {
    const [image, base] = [await node.addImage('listed:1'), await addBase('removed', { isMoved: false })];
    await add('listed.raw', image.bytes);
    await add('base.raw', base.bytes);
    for (const { hash } of [image, base]) assert.doesNotMatch(await refusalOf(hash), /force/);
    await node.succeed(['rm', '--force', 'listed.raw', 'base.raw']);
    await node.succeed(['prune']);
    assert.deepEqual([await kindsOf(image.hash), await kindsOf(base.hash)], ['image', 'overlay,base']);
  });

  await t.test('the base of a moved overlay outlasts an identical file and folder', { skip: lacking('sqlite3') }, async () => {
    const { hash, bytes } = await addBase('moved', { isMoved: true });
    const other = await node.api('PUT', '/blobs?keep=cache', { body: 'only in the folder' });
    await addFolder('add', 'disks', bytes, 'only in the folder');
    await node.succeed(['rm', 'disks']);
    await node.succeed(['prune']);
    await untilDeleted(node, [other.hash]);
    await until('only the doubt remains', async () => await kindsOf(hash) === 'doubt');

    await add('disk.raw', bytes);
    await node.succeed(['tag', 'disk', 'disk.raw']);
    assert.match(await refusalOf(hash), /^(?![^]*force).*the hold "doubt"/);
    await node.succeed(['rm', '--force', 'disk.raw', 'disk']);
    await node.succeed(['prune']);
    assert.equal(await kindsOf(hash), 'doubt');
  });

  await t.test('the command names the shares that still deliver the content', async () => {
    const secret = randomBytes(20).toString('hex');
    const hash = await add('secret', secret);
    for (const name of ['copy1', 'copy2']) await add(name, secret);
    await addFolder('send', 'unrelated', 'other content');
    assert.doesNotMatch((await node.succeed(['rm', 'copy1'])).err, /ticket/);
    await add('shared', secret);
    await node.succeed(['ticket', 'shared']);
    assert.match((await node.succeed(['rm', 'secret'])).err, new RegExp(`ticket.*\n {2}firn shares --revoke ${hash.slice(0, 12)}`));

    await addFolder('send', 'outbox', secret, 'a letter');
    await node.succeed(['docs', 'set', 'team', 'password', secret]);
    await node.succeed(['docs', 'share', 'team']);
    const commands = (await node.succeed(['rm', '--force', 'copy2'])).err.match(/shares --revoke .*/g);
    assert.equal(commands.length, 3);
    for (const command of commands) await node.succeed(command.split(' '));
    assert.deepEqual((await node.api('GET', '/shares')).items.map(({ name }) => name), ['unrelated']);
    assert.equal((await node.call('GET', '/api/v1/shares?content=nothing')).status, 400);
  });

  await t.test('a quiet removal warns about a share only with --force', async () => {
    const remove = async (...words) => (await node.succeed(['rm', ...words])).err;
    for (const name of ['key1', 'key2', 'key3', 'key4', 'key5', 'key6']) await add(name, 'a private key');
    assert.equal(await remove('-q', '--force', 'key1'), '');
    await node.succeed(['ticket', 'key6']);
    assert.equal(await remove('-q', 'key2'), '');
    assert.match(await remove('--json', '--force', 'key3'), /warning: A ticket still delivers the content of key3/);
    await node.succeed((await remove('-q', '--force', 'key4')).match(/shares --revoke \w+/)[0].split(' '));
    await node.succeed(['access', 'anyone']);
    assert.match(await remove('-q', '--force', 'key5'), /warning: .* open node, so any ticket still delivers it/);
    assert.equal(await remove('-q', 'key6'), '');
  });
});
