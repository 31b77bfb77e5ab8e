// Starts the servers that are compared. Each one stops when its scope ends.

import { execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { startCluster } from '../../node/lib/cluster.mjs';
import { leaderOf } from '../../node/lib/kv.mjs';
import { children } from '../../node/lib/proc.mjs';
import { guard, tempDir } from '../../node/lib/scope.mjs';
import { until } from '../../node/lib/wait.mjs';
import { freePort, startNginx } from '../nginx.mjs';
import { command } from '../runs.mjs';
import { call } from './load.mjs';

/**
 * secure() makes the server require a token if it can, and returns its address with TLS.
 * @typedef {import('./load.mjs').Server} Server
 * @typedef {Server & { secure: () => Promise<Server> }} Member
 * @typedef {import('../../node/lib/scope.mjs').Scope} Scope
 * @typedef {{ host: string, cert: string, key: string, ca: Buffer }} Tls
 */

const HOST = '192.0.2.9'; // an address of this namespace, because Firn has no TLS on loopback

const freeUrl = async (origin = 'http://127.0.0.1') => `${origin}:${await freePort()}`;

/** @type {(scope: Scope) => Tls} */
export function prepareTls(scope) {
  const dir = tempDir(scope);
  const [cert, key] = [join(dir, 'cert'), join(dir, 'key')];
  execFileSync('ip', ['address', 'replace', `${HOST}/32`, 'dev', 'lo']);
  execFileSync('openssl', ['req', '-x509', '-noenc', '-out', cert, '-keyout', key, '-newkey', 'ec', '-pkeyopt', 'group:P-256',
    '-subj', `/CN=${HOST}`, '-addext', `subjectAltName=IP:${HOST}`], { stdio: 'pipe' });
  return { host: HOST, cert, key, ca: readFileSync(cert) };
}

/** Returns the pid.
 * @type {(scope: Scope, file: string, args: string[], env?: object) => Promise<number>} */
async function startProgram(scope, file, args, env) {
  const child = guard(spawn(file, args, { stdio: 'ignore', env: { ...process.env, ...env } }));
  await once(child, 'spawn');
  const ended = once(child, 'exit');
  scope.after(() => child.kill('SIGKILL') && ended);
  return child.pid;
}

/** The leader comes first. `build`: a folder with another firnd than $FIRND.
 * @type {(scope: Scope, count: number, tls: Tls, build?: string) => Promise<(Member & { node: import('../../node/lib/firnd.mjs').Firnd })[]>} */
export async function startFirn(scope, count, { cert, key, ca }, build = undefined) {
  const programs = build && { program: join(build, 'firnd'), cores: 0 };
  const nodes = await startCluster(scope, count, { options: { ...programs, args: [`--http.tls_cert=${cert}`, `--http.tls_key=${key}`] } });
  const leader = await leaderOf(nodes);
  const pids = nodes.flatMap(({ pid }) => [pid, ...children(pid)]);
  return [...new Set([leader, ...nodes])].map((node) => ({
    node,
    url: node.url(''),
    pids,
    async secure() {
      const token = await node.newToken('bench', 'docs:read', 'docs:write', 'blobs:read');
      const firn = (input, ...args) => execFileSync(process.env.FIRN, ['--url', node.url(''), ...args],
        { input, stdio: 'pipe', env: { ...process.env, HOME: tempDir(scope), FIRN_TOKEN: node.ownerToken() } });
      firn(`${randomUUID()}\n`, 'passwd');
      firn('', 'remote', 'enable');
      return { url: `https://${HOST}:${new URL(node.url('')).port}`, pids, ca, headers: { authorization: `Bearer ${token}` } };
    },
  }));
}

/** @type {(server: Server, path: string, body?: object) => Promise<any>} */
export const callEtcd = async (server, path, body = {}) => JSON.parse(await call(server, 'POST', `/v3/${path}`, JSON.stringify(body)));

/** @type {(server: Server) => Promise<string>} */
async function requireEtcdToken(server) {
  const user = { name: 'root', password: randomUUID() };
  await callEtcd(server, 'auth/role/add', { name: 'root' });
  await callEtcd(server, 'auth/user/add', user);
  await callEtcd(server, 'auth/user/grant', { user: 'root', role: 'root' });
  await callEtcd(server, 'auth/enable');
  return (await callEtcd(server, 'auth/authenticate', user)).token;
}

/** The leader comes first.
 * @type {(scope: Scope, count: number, tls: Tls) => Promise<Member[]>} */
export async function startEtcd(scope, count, { cert, key, ca }) {
  const [members, pids] = [[], []];
  for (let i = 0; i < count; i++)
    members.push({ name: `m${i}`, pids, peer: await freeUrl(), url: await freeUrl(), tlsUrl: await freeUrl(`https://${HOST}`) });
  for (const { name, peer, url, tlsUrl } of members) {
    pids.push(await startProgram(scope, 'etcd', ['--name', name, '--data-dir', tempDir(scope), '--cert-file', cert, '--key-file', key,
      '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--listen-client-urls', `${url},${tlsUrl}`,
      '--advertise-client-urls', url, '--initial-cluster', members.map((m) => `${m.name}=${m.peer}`).join()]));
  }
  const leader = await until('etcd has a leader', async () => {
    const all = await Promise.all(members.map((member) => callEtcd(member, 'maintenance/status'))).catch(() => []);
    return members[all.findIndex((status) => status.leader === status.header.member_id)];
  });
  return [...new Set([leader, ...members])].map((member) => ({
    ...member,
    secure: async () => ({ url: member.tlsUrl, pids, ca, headers: { authorization: await requireEtcdToken(member) } }),
  }));
}

/** nginx with PUT.
 * @type {(scope: Scope, tls: Tls) => Promise<Member>} */
export async function startDav(scope, tls) {
  const root = tempDir(scope);
  writeFileSync(join(root, 'ready'), '');
  const { url, port, pids } = await startNginx(scope, join(root, 'nginx'), root, '/ready', tls);
  return { url: url(''), pids, secure: async () => ({ url: `https://${HOST}:${port}`, pids, ca: tls.ca }) };
}

/** Anyone may read and write the bucket `files`, so requests need no signature.
 * @type {(scope: Scope) => Promise<Server>} */
export async function startMinio(scope) {
  const [url, secret] = [await freeUrl(), randomUUID()];
  const pid = await startProgram(scope, 'minio', ['server', '--address', new URL(url).host, tempDir(scope)],
    { HOME: tempDir(scope), MINIO_ROOT_USER: 'bench', MINIO_ROOT_PASSWORD: secret, MINIO_BROWSER: 'off', MINIO_UPDATE: 'off' });
  const server = { url, pids: [pid] };
  const put = (path, body) => command('curl', '-fsS', '--noproxy', '*', '--retry', '5', '-X', 'PUT', '--data', body, '--user', `bench:${secret}`,
    '--aws-sigv4', 'aws:amz:us-east-1:s3', '-H', 'x-amz-content-sha256: UNSIGNED-PAYLOAD', url + path);
  await until('MinIO responds', () => call(server, 'GET', '/minio/health/cluster').then(() => true, () => false));
  await put('/files', '');
  await put('/files?policy=', JSON.stringify({ Version: '2012-10-17',
    Statement: [{ Principal: '*', Effect: 'Allow', Resource: 'arn:aws:s3:::files/*', Action: ['s3:PutObject', 's3:GetObject'] }] }));
  return server;
}
