// Nodes that join a cluster from their settings.

import { readFileSync } from 'node:fs';

import { succeed } from './cli.mjs';
import { clusterOf, startNode } from './cluster.mjs';
import { tempDir } from './scope.mjs';
import { until } from './wait.mjs';

/** Runs `firn cluster prepare`; gives its JSON output and the content of its files. */
export async function prepare(t, ...options) {
  const done = await succeed(['cluster', 'prepare', '--json', ...options, tempDir(t)]);
  const files = JSON.parse(done.out);
  const read = (path) => path && readFileSync(path, 'utf8').trim();
  return {
    ...files,
    secret: read(files.founder_file),
    invitation: read(files.invitation_file),
    ephemeral: read(files.ephemeral_invitation_file),
    consumer: read(files.consumer_invitation_file),
  };
}

export const startWithFlags = (t, args = [], options = {}) =>
  startNode(t, { discovery: ['exchange'], args, ...options });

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
