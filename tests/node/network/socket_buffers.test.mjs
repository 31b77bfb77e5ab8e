// The warnings of a node whose UDP buffers the kernel limits.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { startNode } from '../lib/cluster.mjs';

test('a node with two sockets warns once about each buffer', async (t) => {
  // CAP_NET_ADMIN would let the node exceed the limits.
  const node = await startNode(t, {
    shell: 'exec setpriv --bounding-set=-net_admin --inh-caps=-net_admin "$0" "$@"',
    listen: '127.0.0.1:0,127.0.0.2:0',
    args: ['--p2p.socket_buffer=1GiB'],
  });
  assert.equal(node.p2p.length, 2);
  await node.untilLogged(/wmem_max/);
  await node.stop();
  assert.deepEqual(node.log.match(/raise net\.core\.\w+/g), ['raise net.core.rmem_max', 'raise net.core.wmem_max']);
});
