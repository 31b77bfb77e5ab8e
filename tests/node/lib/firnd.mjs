// The real daemon, $FIRND, in a process of its own, and its REST interface.

import { spawn } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, createWriteStream, existsSync, readFileSync, statSync } from 'node:fs';
import { Agent, get, request } from 'node:http';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';

import { Client } from './cli.mjs';
import { tree } from './iroh_wire.mjs';
import { anonymousBytes, residentBytes } from './proc.mjs';
import { guard, removeDir, tempDir } from './scope.mjs';
import { sseEvents } from './sse.mjs';
import { STEP_MS, until, within } from './wait.mjs';

const LOG_KEPT = 64 * 1024;
const CRASHES = ['SIGSEGV', 'SIGABRT', 'SIGBUS', 'SIGILL', 'SIGFPE'];
const API = '/api/v1';
const SOURCES = ['mdns', 'lan', 'exchange'];
const agent = new Agent({ keepAlive: true, timeout: 1000 }); // closes idle connections before a node does

// FIRN_* are settings of the daemon, and it refuses those it does not know;
// the tests have some of their own.
function withoutSettings(env) {
  return Object.fromEntries(
    Object.entries(env).filter(([name]) => !name.startsWith('FIRN_')));
}

// The settings that equal the defaults of a host with that many cores.
const settingsOfCores = (cores) =>
  cores && { FIRN_P2P_THREADS: String(Math.min(Math.ceil(cores / 2), 8)), FIRN_WORKERS_THREADS: String(cores) };

// With TRANSPORT_THREADS=N, every transfer runs on transport threads from its first packet.
const threadSettings = process.env.TRANSPORT_THREADS
  ? { FIRN_P2P_THREADS: process.env.TRANSPORT_THREADS, FIRN_P2P_THREAD_RATE: '0' } : {};

export function decoded(status, headers, bytes) {
  const isJson = /\bjson\b/.test(headers.get('content-type') ?? '');
  return { status, headers, body: isJson && bytes.length > 0 ? JSON.parse(bytes) : bytes };
}

// Most requests of a test poll a node, and fetch() needs three times as much CPU for one.
async function plainGet(url) {
  const [answer] = await once(get(url, { agent, signal: AbortSignal.timeout(STEP_MS) }), 'response');
  return decoded(answer.statusCode, new Headers(answer.headers), Buffer.concat(await answer.toArray()));
}

/** Whether $FIRND was built with a sanitizer, whose own memory would count as the node's. */
export const isSanitized = () => /__[at]san_init/.test(readFileSync(process.env.FIRND, 'latin1'));

/** An answer that was not the one expected. */
export class HttpError extends Error {
  constructor(what, { status, body }) {
    const text = Buffer.isBuffer(body) ? body.toString().slice(0, 500)
      : JSON.stringify(body);
    super(`${what}: ${status} ${text}`);
    this.status = status;
    this.body = body;
    this.isAbsence = status === 404 && what.startsWith('GET '); // for until()
  }
}

/** Start a node that is to refuse `dir`: { code, text }, what it ended with and
 * said. */
export async function startInVain(dir, program = process.env.FIRND) {
  const child = guard(spawn(program, [`--data_dir=${dir}`,
    '--http.listen=127.0.0.1:0', '--p2p.listen=127.0.0.1:0'],
  { env: withoutSettings(process.env), stdio: ['ignore', 'ignore', 'pipe'] }));
  const ended = once(child, 'exit');
  const said = child.stderr.toArray();
  const [code] = await within(STEP_MS, 'firnd refuses to start', ended);
  return { code, text: Buffer.concat(await said).toString() };
}

export class Firnd extends Client {
  #process;
  #args;
  #env;
  #cores;
  #ns;
  #shell;
  #program;
  #listen;
  #open;

  /** Start a node and wait until it serves. When the scope ends it is stopped,
   * which must go well, and unless `dir` was given its folder is removed.
   * `args`: more flags; `env`: more environment; `discovery`: sources to
   * switch on, of 'mdns', 'lan' and 'exchange'. They are off, or all the nodes
   * of all tests would find each other. `cluster`: the secret it shares with
   * others, '' for none; without it a node is alone in its cluster, and has
   * `access.peers=anyone`, so that a test of transfers needs no shares. A test
   * of access passes `cluster`, and gets the product's default. `ns`: the network
   * namespace to run in (netns.mjs); it then listens there on all addresses.
   * `http`: an address there that serves HTTP to other namespaces as well.
   * `shell`: a line for sh that becomes the node by `exec "$0" "$@"`.
   * `program`: instead of $FIRND. `listen`: the address for peers. `cli`: the
   * default options of cli() and the other methods of Client. `relay`: the result
   * of an earlier ns.reach(). `cores`: the node has the threads of such a host;
   * the default is $CORES, and 0 means this machine. */
  static async start(scope, { dir, args = [], env = {}, discovery = [],
    cluster, ns, http, shell, program, listen, cli, relay,
    cores = Number(process.env.CORES ?? 0) } = {}) {
    const node = new this(undefined, cli);
    node.#cores = cores;
    node.#ns = ns;
    node.#shell = shell;
    node.#program = program ?? process.env.FIRND;
    node.#open = http;
    node.#listen = listen ?? (ns ? '0.0.0.0:0' : '127.0.0.1:0');
    const own = { after() {} };
    node.dir = dir ?? tempDir(own);
    node.#args = [...SOURCES.map((name) =>
      `--discovery.${name}.enabled=${discovery.includes(name)}`), ...args];
    node.#env = { FIRN_CLUSTER_SECRET: cluster ?? randomUUID(),
      ...cluster === undefined && { FIRN_ACCESS_PEERS: 'anyone' }, ...env };
    scope.after(async () => {
      try {
        await node.#end();
      } catch (error) {
        // If the test has already failed, node:test omits this error, which may be the cause.
        console.error(error.message);
        throw error;
      } finally {
        await node.kill9();
        if (dir === undefined) removeDir(node.dir);
      }
    });
    await node.#launch(relay);
    return node;
  }

  async #launch(knownHttp) {
    if (!this.#program) throw new Error('FIRND must name the daemon');
    this.log = '';
    // The same port inside and outside: a node answers to its own name only.
    const http = knownHttp ?? await this.#ns?.reach();
    const args = [
      `--http.listen=${[http ?? '127.0.0.1:0', this.#open ?? []].flat()}`,
      `--http.insecure=${this.#open !== undefined}`,
      `--p2p.listen=${this.#listen}`,
      `--data_dir=${this.dir}`,
      '--print-ready',
      ...this.#args,
    ];
    const command = this.#ns ? this.#ns.command(this.#program, args)
      : this.#shell ? ['sh', ['-c', this.#shell, this.#program, ...args]]
        : [this.#program, args];
    this.#process = guard(spawn(...command, {
      env: {
        ...withoutSettings(process.env),
        ...(this.#program === process.env.FIRND && { ...settingsOfCores(this.#cores), ...threadSettings }),
        ...this.#ns?.env, ...this.#env,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    }));
    this.#process.stderr.on('data', (d) => {
      this.log = (this.log + d).slice(-LOG_KEPT);
    });
    const ready = await within(STEP_MS, 'firnd is ready', this.#readyLine());
    if (ready.ready !== true) throw new Error('the ready line says otherwise');
    this.id = ready.id;
    this.http = ready.http;
    this.p2p = ready.p2p;
  }

  #readyLine() {
    return new Promise((resolve, reject) => {
      let text = '';
      this.#process.stdout.on('data', (d) => {
        text += d;
        if (text.includes('\n')) resolve(text.slice(0, text.indexOf('\n')));
      });
      this.#process.once('error', reject);
      this.#process.once('exit', (code, signal) => {
        const how = code ?? signal;
        reject(new Error(`firnd ended (${how}) before it was ready\n` +
                         this.log));
      });
    }).then(JSON.parse);
  }

  get pid() {
    return this.#process.pid;
  }

  get isRunning() {
    return this.#process.exitCode === null && this.#process.signalCode === null;
  }

  /** "id@ip:port", as a transfer wants its peers. */
  get peer() {
    return `${this.id}@${this.p2p[0]}`;
  }

  /** The same for a node in a namespace, seen from outside of it. */
  get peerInNetwork() {
    const port = this.p2p[0].slice(this.p2p[0].lastIndexOf(':') + 1);
    return `${this.id}@${this.#ns.address}:${port}`;
  }

  /** Connect to another node: give its "id@ip:port". */
  connect(address) {
    return this.api('POST', '/peers', { json: { address } });
  }

  /** The entry of another node in the list of peers; undefined: it has none. */
  async peerNamed(id) {
    const { status, body } = await this.call('GET', `${API}/peers/${id}`);
    if (status === 404) return undefined;
    if (status !== 200) throw new HttpError(`peer ${id}`, { status, body });
    return body;
  }

  async isConnectedTo(id) {
    return (await this.peerNamed(id))?.state === 'connected';
  }

  /** Stricter: a connection of any protocol counts as connected, but queries for names
   * and hashes need the node protocol, in which a peer proves its membership. */
  async isLinkedTo(id) {
    return (await this.peerNamed(id))?.member === true;
  }

  topology() {
    return this.api('GET', '/topology');
  }

  rss() {
    return residentBytes(this.pid);
  }

  /** Resident memory without mapped files, whose pages are the kernel's to
   * take back at any time. */
  anonymous() {
    return anonymousBytes(this.pid);
  }

  /** Wait until the log matches `pattern`. A line can arrive after its effect is visible, and even
   * after the process has ended. */
  async untilLogged(pattern) {
    await until(`the log matches ${pattern}`, () => this.log.search(pattern) >= 0).catch((error) => {
      throw new Error(`${error.message}\n${this.log}`, { cause: error });
    });
  }

  /** Stops reading the log, or starts again. */
  holdLog(isHeld) {
    if (isHeld) this.#process.stderr.pause();
    else this.#process.stderr.resume();
  }

  /** One figure of /metrics. */
  async metric(name) {
    const text = String((await this.call('GET', '/metrics')).body);
    return Number(text.match(new RegExp(`^${name} (\\S+)$`, 'm'))?.[1]);
  }

  /** Stops the node as an operator would; gives the exit code. */
  async stop(ms = STEP_MS, by = 'SIGTERM') {
    if (!this.isRunning) return this.#process.exitCode;
    const ended = once(this.#process, 'exit');
    this.#process.kill(by);
    const [code, signal] = await within(ms, `firnd ends on ${by}`, ended).catch((error) => {
      throw new Error(`${error.message}\n${this.log}`, { cause: error });
    });
    if (signal) throw new Error(`firnd ended by ${signal}\n${this.log}`);
    return code;
  }

  /** A stop at the end of a test: sanitizers report only then. */
  async #end() {
    if (!this.#process) return;
    if (!this.isRunning) {
      const { signalCode } = this.#process;
      if (!CRASHES.includes(signalCode) && !this.log.includes('Sanitizer')) return;
      throw new Error(`firnd has crashed (${signalCode})\n${this.log}`);
    }
    const code = await this.stop();
    if (code !== 0) throw new Error(`firnd ended with ${code}\n${this.log}`);
  }

  /** Suspends the process, or resumes it. */
  freeze(isFrozen) {
    this.#process.kill(isFrozen ? 'SIGSTOP' : 'SIGCONT');
  }

  async kill9() {
    if (!this.#process || !this.isRunning) return;
    const ended = once(this.#process, 'exit');
    this.#process.kill('SIGKILL');
    await ended;
  }

  /** Start again over the same folder, after stop() or kill9(). `samePort`:
   * where others knew it to be, as a node with a fixed port does. `program`:
   * another version of the daemon. `sameHttp`: running clients can reconnect.
   * `http`: the value of http.listen. */
  async restart({ samePort = false, sameHttp = false, program = this.#program, http } = {}) {
    if (this.isRunning) throw new Error('it is running');
    this.#program = program;
    if (samePort) this.#listen = this.p2p[0];
    await this.#launch(sameHttp && !http ? this.http : http);
  }

  async stopAndRestart(options) {
    await this.stop();
    await this.restart(options);
  }

  async killAndRestart(options) {
    await this.kill9();
    await this.restart(options);
  }

  url(path) {
    return `http://${this.http}${path}`;
  }

  get cliUrl() {
    return this.url('');
  }

  /** Any request. Gives { status, headers, body }; JSON bodies are parsed,
   * others are Buffers. */
  async call(method, path, options) {
    if (method === 'GET' && !options && path.startsWith(API)) {
      const answer = await plainGet(this.url(path));
      if (answer.status < 300 || answer.status >= 400) return answer;
    }
    const { body, json, headers = {}, redirect = 'follow' } = options ?? {};
    const answer = await fetch(this.url(path), {
      method,
      redirect,
      headers: json === undefined ? headers
        : { 'content-type': 'application/json', ...headers },
      body: json === undefined ? body : JSON.stringify(json),
      signal: AbortSignal.timeout(STEP_MS),
    });
    return decoded(answer.status, answer.headers, Buffer.from(await answer.arrayBuffer()));
  }

  /** The same under /api/v1, and an error unless it went well. */
  async api(method, path, options) {
    const answer = await this.call(method, API + path, options);
    if (answer.status >= 300) {
      throw new HttpError(`${method} ${path}`, answer);
    }
    return answer.body;
  }

  node() {
    return this.api('GET', '/node');
  }

  /** Create a token, and return its secret. */
  async newToken(name, ...scopes) {
    return (await this.api('POST', '/tokens', { json: { name, scopes } })).token;
  }

  /** The owner's token, from the data directory. */
  ownerToken() {
    return readFileSync(join(this.dir, 'owner'), 'utf8').split('\n')[1];
  }

  /** The same, as soon as a node that has just started has written it. */
  untilOwnerToken() {
    return until('the owner token is written',
      () => existsSync(join(this.dir, 'owner')) && this.ownerToken());
  }

  /** Add the image "NAME:VERSION" with `size` random bytes. Returns { ref, bytes, hash }. */
  async addImage(ref, size = 100_000) {
    const bytes = randomBytes(size);
    const { hash } = await this.api('PUT', `/images/${ref.replace(':', '/')}`, { body: bytes });
    return { ref, bytes, hash };
  }

  /** Write a version's entry without the mark of the default replicas, as 0.9.0 did. An addition of this content
   * completes the entry, and no other member fetches a replica unless the version gets a policy. */
  listUnreplicated(ref, hash, size, format = 'raw') {
    return this.api('PUT', `/docs/image-catalogue/entries/image/${ref.replace(':', '/')}/${hash}/`,
      { body: JSON.stringify({ size, format, added: new Date().toISOString(), node: this.id }) });
  }

  /** Like addImage(), for a test in which only this node may have the content.
   * @param {string} ref @param {number | Buffer} [content] a size, or the bytes */
  async addUnreplicatedImage(ref, content = 100_000) {
    const bytes = typeof content === 'number' ? randomBytes(content) : content;
    const hash = tree(bytes).hash.toString('hex');
    await this.listUnreplicated(ref, hash, bytes.length);
    await this.api('PUT', `/images/${ref.replace(':', '/')}`, { body: bytes });
    return { ref, bytes, hash };
  }

  /** The same for a raw disk in a file, so that a benchmark begins with one source. */
  async addUnreplicatedFile(ref, path) {
    const hash = await this.quiet('add', path);
    await this.listUnreplicated(ref, hash, statSync(path).size);
    await this.quiet('images', 'add', ref, path);
  }

  /** Add a small blob; gives { hash, size, created }. */
  addBytes(bytes, { tag } = {}) {
    return this.api('POST', '/blobs' + query({ tag }), {
      body: bytes,
      headers: { 'content-type': 'application/octet-stream' },
    });
  }

  /** Add a file of any size; gives { hash, size, created }. */
  async addFile(path, { tag } = {}) {
    const target = this.url(`${API}/blobs${query({ tag })}`);
    const req = request(target, {
      method: 'PUT',
      headers: { 'content-length': statSync(path).size },
    });
    const answered = once(req, 'response');
    const sent = pipeline(createReadStream(path, { highWaterMark: 1 << 18 }),
      req).catch(() => {}); // the answer says what was wrong
    const [res] = await answered;
    const body = JSON.parse(Buffer.concat(await res.toArray()));
    await sent;
    if (res.statusCode >= 300) {
      throw new HttpError('PUT /blobs', { status: res.statusCode, body });
    }
    return body;
  }

  /** The bytes of a blob. */
  getBytes(hash, { range } = {}) {
    return this.api('GET', `/blobs/${hash}`,
      { headers: range ? { range: `bytes=${range}` } : {} });
  }

  /** A blob into a file. */
  async getFile(hash, path) {
    const [answer] = await once(get(this.url(`${API}/blobs/${hash}`), { agent }), 'response');
    if (answer.statusCode !== 200) {
      const body = Buffer.concat(await answer.toArray());
      throw new HttpError(`GET ${hash}`, { status: answer.statusCode, body });
    }
    await pipeline(answer, createWriteStream(path, { highWaterMark: 1 << 20 }));
  }

  blobs(filter = {}) {
    return this.api('GET', '/blobs' + query(filter));
  }

  status(hash) {
    return this.api('GET', `/blobs/${hash}/status`);
  }

  remove(hash, { force } = {}) {
    return this.api('DELETE', `/blobs/${hash}${query({ force })}`);
  }

  /** `options`: { sequence } or { format: 'endpoint' }. */
  async ticket(hash, options = {}) {
    const path = `/blobs/${hash}/ticket${query(options)}`;
    return (await this.api('GET', path)).ticket;
  }

  /** `what`: { ticket } or { hash, peers }. Gives the transfer. */
  startTransfer(what) {
    return this.api('POST', '/transfers', { json: what });
  }

  transfer(id) {
    return this.api('GET', `/transfers/${id}`);
  }

  cancel(id) {
    return this.api('DELETE', `/transfers/${id}`);
  }

  /** Events of a transfer as they come: { type, id, data }. */
  async *transferEvents(id, ms = STEP_MS) {
    const answer = await fetch(this.url(`${API}/transfers/${id}/events`),
      { signal: AbortSignal.timeout(ms) });
    if (answer.status !== 200) {
      throw new HttpError(`events of ${id}`, { status: answer.status });
    }
    yield* sseEvents(answer.body);
  }

  /** The transfer after its end, with any result. */
  async ended(id, ms = STEP_MS) {
    for await (const { type, data } of this.transferEvents(id, ms)) {
      if (['completed', 'failed', 'cancelled'].includes(type)) return data;
    }
    throw new Error(`transfer ${id}: the events ended, the transfer did not`);
  }

  /** Start a transfer, and return it after its end, with any result. */
  async tryFetch(what, ms) {
    return this.ended((await this.startTransfer(what)).id, ms);
  }

  async canFetch(source, hash, more) {
    return (await this.tryFetch({ hash, peers: [source.peer], ...more })).state === 'completed';
  }

  /** Transfer and wait; an error unless it completed. */
  async fetch(what, ms = STEP_MS) {
    const transfer = await this.tryFetch(what, ms);
    if (transfer.state !== 'completed') {
      throw new Error(`transfer: ${JSON.stringify(transfer)}`);
    }
    return transfer;
  }
}

function query(values) {
  const given = Object.entries(values).filter(([, v]) => v !== undefined);
  return given.length === 0 ? '' : `?${new URLSearchParams(given)}`;
}
