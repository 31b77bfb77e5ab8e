// A node that other machines reach by TLS, and its passwords.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { Agent, request } from 'node:https';

import { startNode } from './cluster.mjs';
import { tempDir } from './scope.mjs';

export const HOST = '192.0.2.7';
export const LISTEN = `--http.listen=127.0.0.1:0,${HOST}:8420`;
export const PASSWORD = 'correct horse';
export const PAGE = { 'x-firn-page': '1' };

/** Why there is no such address, or false. tests/node/isolated: the namespace is ours. */
export const noHost = process.env.NO_NAMESPACE ?? (() => {
  try {
    execFileSync('ip', ['address', 'replace', `${HOST}/32`, 'dev', 'lo'], { stdio: 'pipe' });
    return false;
  } catch {
    return 'needs a network namespace of its own';
  }
})();

const agent = new Agent({ keepAlive: true, maxSockets: 4 });

/** { status, headers, body } of a request by TLS; JSON bodies are parsed. */
export function call(method, path, { token, cookie, headers = {}, json, port = 8420 } = {}) {
  return new Promise((resolve, reject) => {
    const r = request({
      host: HOST, port, method, path, agent, rejectUnauthorized: false,
      headers: {
        ...(token && { authorization: `Bearer ${token}` }), ...(cookie && { cookie }),
        ...(json && { 'content-type': 'application/json' }), ...headers,
      },
    }, async (answer) => {
      const text = Buffer.concat(await answer.toArray().catch(() => [])).toString();
      const isJson = /json/.test(answer.headers['content-type']) && text;
      resolve({
        status: answer.statusCode, headers: answer.headers, body: isJson ? JSON.parse(text) : text,
      });
    });
    r.on('error', reject);
    r.end(json && JSON.stringify(json));
  });
}

/** As the owner of the node: `firn passwd`. */
export async function setPassword(node, password = PASSWORD, user = 'admin', role) {
  await node.succeed(['passwd', user, ...(role ? ['--role', role] : [])],
    { env: { FIRN_DATA_DIR: node.dir }, input: `${password}\n` });
}

/** The cookie of a login, as a browser sends it. */
export async function logIn(fields = { password: PASSWORD }, options = {}) {
  const answer = await call('POST', '/api/v1/session', { json: fields, ...options });
  assert.equal(answer.status, 200, JSON.stringify(answer.body));
  return answer.headers['set-cookie'][0].split(';')[0];
}

/** A node with a password, open to others. `before` may use it while it is not. */
export async function openNode(t, { args = [], before = setPassword } = {}) {
  const dir = tempDir(t);
  const first = await startNode(t, { dir });
  await before(first);
  await first.stop();
  return startNode(t, { dir, args: [LISTEN, ...args] });
}

/** The scopes that a token with one scope has. For `admin`, the result is incomplete. */
export const impliedBy = (scope) => [scope,
  ...(['blobs:read', 'configs:publish', 'configs:follow'].includes(scope) ? ['configs:read'] : []),
  ...(/^(node:read|blobs:read|images:|configs:)/.test(scope) ? ['trust:read'] : [])];
