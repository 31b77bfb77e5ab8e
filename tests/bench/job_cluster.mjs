// The deployment of docs/release.md: a job without a node, which reaches the full members by TLS with a
// token, and consumers. Only the commands of the manual are used, so that every release can take part.

import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { Firnd } from '../node/lib/firnd.mjs';
import { tempDir } from '../node/lib/scope.mjs';
import { fileOf } from '../node/lib/stored.mjs';
import { until } from '../node/lib/wait.mjs';
import { runClient } from './client.mjs';

/** @typedef {import('../node/lib/scope.mjs').Scope} Scope */
/** @typedef {import('../node/lib/netns.mjs').Netns} Netns */
/** @typedef {(...words: string[]) => ReturnType<typeof runClient>} Firn */
/** @typedef {{ node: Firnd, firn: Firn }} Service */

/**
 * @param {Scope} scope
 * @param {string} build
 * @param {Netns} ns
 * @param {string[]} args
 * @returns {Promise<Service>} whose client is the node's owner
 */
async function startNode(scope, build, ns, args) {
  const url = `unix:${join(tempDir(scope, '/tmp'), 'firn.sock')}`;
  // The socket replaces a relay into the namespace.
  const node = await Firnd.start(scope, { ns, relay: `127.0.0.1:8420,${url}`, program: join(build, 'firnd'), cores: 0,
    cluster: '', discovery: ['exchange'], args: [`--node.name=${ns.label}`, ...args] });
  return { node, firn: (...words) => runClient(build, [`--url=${url}`, ...words], { input: 'the password of a benchmark\n' }) };
}

/**
 * @param {Scope} scope
 * @param {string} build the folder with firnd and firn
 * @param {{ job: Netns, members: Netns[], hosts?: Netns[] }} machines the hosts get the label role=hv
 * @returns {Promise<{ job: Firn, members: Service[], hosts: Service[] }>} each command of `job` has an empty cache
 */
export async function deploy(scope, build, machines) {
  const key = join(tempDir(scope), 'ci.key');
  const trust = `--trust.publishers=ci ${/RW\S{40,}/.exec((await runClient(build, ['publisher', 'new', key])).out)[0]} *`;
  const startAll = (all, ...args) => Promise.all(all.map((ns) => startNode(scope, build, ns, [trust, ...args])));
  const [members, hosts] = [await startAll(machines.members), await startAll(machines.hosts ?? [], '--node.labels=role=hv')];
  const [{ firn }, ...others] = members;

  await firn('cluster', 'new');
  for (const [services, ...flags] of [[others], [hosts, '--consumer']]) {
    const invitation = (await firn('cluster', 'invite', '-q', '--reusable', ...flags)).out;
    for (const service of services) await service.firn('cluster', 'join', invitation);
  }
  await firn('remote', 'enable', '--cluster');
  const token = await firn('token', 'new', 'ci', '-q', '--cluster', '--scope=images:read,images:write');
  const env = { FIRN_URL: machines.members.map((ns) => `https://${ns.address}:8420`).join(), FIRN_TOKEN: token.out, FIRN_SIGNING_KEY: key };
  const job = (...words) => runClient(build, words, { ns: machines.job, env: { ...env, XDG_CACHE_HOME: tempDir(scope) } });
  return { job, members, hosts };
}

/**
 * Deletes a version and its content on all nodes, so that the next run cannot reuse any of it.
 * @param {Service[]} services the first is a full member
 * @param {string} image NAME:VERSION
 * @param {string} hash
 */
export async function deleteVersion(services, image, hash) {
  await services[0].firn('images', 'rm', image);
  for (const { node, firn } of services) {
    await until(`the content of ${image} is deleted`, async () => {
      await firn('prune', '--untagged');
      return !existsSync(fileOf(node, hash));
    });
  }
}
