// Requests through a node's Unix socket, which needs no login when the cluster has a user.

import { once } from 'node:events';
import { Agent, request } from 'node:http';

import { decoded } from '../../../node/lib/firnd.mjs';
import { STEP_MS } from '../../../node/lib/wait.mjs';

/** Returns a replacement for Firnd.call(). */
export function callerOf(socketPath) {
  const agent = new Agent(); // without keep-alive, because the path outlives a killed node
  return async (method, path, { json, body = JSON.stringify(json) } = {}) => {
    const headers = json ? { 'content-type': 'application/json' } : {};
    const [response] = await once(
      request({ socketPath, agent, method, path, headers, signal: AbortSignal.timeout(STEP_MS) }).end(body), 'response');
    return decoded(response.statusCode, new Headers(response.headers), Buffer.concat(await response.toArray()));
  };
}
