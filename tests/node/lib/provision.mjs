// Nodes that join a cluster from their settings.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

import { firn } from './cli.mjs';
import { Firnd } from './firnd.mjs';
import { tempDir } from './scope.mjs';
import { until } from './wait.mjs';

/** Runs `firn cluster prepare`; gives its JSON output and the content of its files. */
export async function prepare(t, ...options) {
  const done = await firn(['cluster', 'prepare', '--json', ...options, tempDir(t)]);
  assert.equal(done.code, 0, done.err);
  const files = JSON.parse(done.out);
  const read = (path) => path && readFileSync(path, 'utf8').trim();
  return {
    ...files,
    secret: read(files.founder_file),
    invitation: read(files.invitation_file),
    ephemeral: read(files.ephemeral_invitation_file),
  };
}

export const startNode = (t, args = [], options = {}) =>
  Firnd.start(t, { cluster: '', discovery: ['exchange'], args, ...options });

export const clusterOf = (node) => node.api('GET', '/cluster');

/** Waits until the node reports `state` and a matching reason. */
export const joinState = (node, state, reason = /^/) =>
  until(`the join is in the state ${state} with the reason ${reason}`, async () => {
    const { join } = await clusterOf(node);
    return join.state === state && reason.test(join.reason ?? '') && join;
  });

export const allHaveKeys = (nodes, members = nodes.length) =>
  until(`${nodes.length} nodes list ${members} members and have the keys`, async () =>
    (await Promise.all(nodes.map(clusterOf)))
      .every((c) => c.members.length === members && c.keys.state === 'ready'));
