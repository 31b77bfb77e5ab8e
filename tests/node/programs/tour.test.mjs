// The tours of README.md and docs/rest.md work as printed: in one shell, with their ports, and beside a
// node with the default settings, as `scripts/run` starts it.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join, resolve } from 'node:path';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { lacking } from '../lib/installed.mjs';
import { commandsOfPage } from '../lib/manual.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { Shell } from '../lib/shell.mjs';

const ISOLATED = fileURLToPath(new URL('../isolated', import.meta.url));
// These read what another node has sent, which can take longer on a busy machine.
const REPEATABLE = /^sleep |\/topology/;

/**
 * A shell in a built clone, on a network of its own, with the first node running.
 * @param {import('node:test').TestContext} t
 * @param {[string, string[]]} command starts bash in a network namespace
 * @param {Record<string, string>} env
 */
async function startShell(t, command = [ISOLATED, ['bash', '--norc']], env = {}) {
  const cwd = tempDir(t);
  mkdirSync(join(cwd, 'build/run'), { recursive: true });
  for (const name of ['firnd', 'firn'])
    symlinkSync(resolve(process.env[name.toUpperCase()]), join(cwd, 'build/run', name));
  const shell = new Shell(t, command, { cwd, repeatable: REPEATABLE,
    env: { FIRN_DATA_DIR: join(cwd, 'first'), DBUS_SYSTEM_BUS_ADDRESS: `unix:path=${cwd}/no-bus`, ...env } });
  await shell.expect('build/run/firnd 2>first.log &');
  await shell.expect('sleep 0.2; curl -fsS http://127.0.0.1:8420/readyz');
  return shell;
}

/** @param {Shell} shell @param {string} markdown */
async function follow(shell, markdown) {
  const commands = commandsOfPage(markdown);
  assert.ok(commands.some(({ text }) => text.startsWith('firnd ')), 'the tour starts a node');
  for (const { text, shown } of commands) await shell.expect(text, shown);
}

const read = (page) => readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8');
const README = read('README.md');
const [ONE_MACHINE, SECOND_MACHINE] = read('docs/rest.md').split('## Use a second machine');

const skip = Object.keys(networkInterfaces()).join() !== 'lo' && 'needs the network namespace of tests/node/isolated';

describe('the tour', { concurrency: true, skip: skip || lacking('jq') }, () => {
  test('of README.md works without avahi-daemon, and without a network', async (t) => {
    await follow(await startShell(t), README);
  });

  test('of README.md works with Avahi as the only discovery', { skip: netnsMissing({ avahi: true }) }, async (t) => {
    const [ns] = await Netns.pair(t);
    await ns.startBus();
    await ns.startAvahi();
    const shell = await startShell(t, ns.command('bash', ['--norc']), { ...ns.env, FIRN_DISCOVERY_LAN_ENABLED: 'false' });
    await follow(shell, README);
  });

  test('of docs/rest.md works', async (t) => {
    await follow(await startShell(t), ONE_MACHINE);
  });

  for (const isRemote of [false, true]) {
    test(`of docs/rest.md continues on a second machine, which discovers no peer, ${isRemote ? 'with' : 'without'} remote access`, { skip: netnsMissing() }, async (t) => {
      const hosts = await Netns.pair(t);
      const [first, second] = await Promise.all(hosts.map((ns) =>
        startShell(t, ns.command('bash', ['--norc']), { ...ns.env, FIRN_DISCOVERY_LAN_ENABLED: 'false' })));
      const local = 'http://127.0.0.1:8420/api/v1';
      const { hash } = JSON.parse(await first.expect(`PATH=$PWD/build/run:$PATH; echo figures | curl -fsS -T - ${local}/files/report.bin`));

      // The ticket of the tour's command must work on another host, although curl requests it on loopback.
      const [{ text: connect }] = commandsOfPage(ONE_MACHINE).filter(({ text }) => text.includes('{ticket}'));
      const { ticket } = JSON.parse(await second.expect(`B=${local}; ${connect.split(' | ')[0]}`));
      await first.expect(`curl -fsS --json '${JSON.stringify({ ticket })}' ${local}/peers | jq -r .state`, ['connected']);

      // The reader types a password, and copies each value that the page abbreviates.
      const [enable, newToken, ...others] = commandsOfPage(SECOND_MACHINE);
      const printed = await first.expect(`echo 'correct horse' | ${enable.text}`, enable.shown) + await first.expect(newToken.text, newToken.shown);
      const copy = (_, start) => new RegExp(`${start}\\S+`).exec(printed)[0];
      await second.expect('PATH=$PWD/build/run:$PATH');
      if (isRemote) await second.expect(`echo 'another horse' | ${enable.text}`, enable.shown);
      for (const { text, shown } of others)
        await second.expect(text.replace('192.0.2.7', hosts[0].address).replace(/(sha256\/\/|firn_)…/g, copy), shown);

      await second.expect(`cat report.bin; own ${local}/files/report.bin`, ['figures', 'figures']);
      assert.match(await second.expect(`! remote $A/blobs/${hash}`), /error: 404/);
      await second.expect(`(PIN=sha256//${'A'.repeat(43)}=; remote $A/node; test $? = 90)`);
    });
  }
});
