// The deployment (lib/deployment.mjs) of one version. Results have names instead of ids, addresses and times.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join, resolve } from 'node:path';

import { Deployment } from '../lib/deployment.mjs';
import { digest } from '../lib/origin.mjs';
import { Remote } from '../lib/remote.mjs';
import { guard, tempDir } from '../lib/scope.mjs';
import { listen } from '../lib/server.mjs';
import { sseEvents } from '../lib/sse.mjs';
import { STEP_MS, within } from '../lib/wait.mjs';

/** @typedef {{firnd: string, firn: string}} Programs */
/** @typedef {{json?: unknown, body?: string, headers?: Record<string, string>}} RequestOptions */
/** @typedef {{read(): object, stop(): Promise<unknown>}} Background a process or an event stream */

const HEADERS = ['content-type', 'content-range', 'content-disposition', 'location', 'allow', 'www-authenticate'];
const TIME = /2\d{3}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g;
const SERIAL = /\b[0-9a-f]{6}-\d+\b/g; // the id of a transfer or an event

const parseLines = (text) => (text.match(/.*\n|.+/g) ?? [])
  .map((line) => /^\[?\{".*\}\]?\n?$/.test(line) ? JSON.parse(line) : line.replace('\n', '').split('\t'));

export class Installation {
  /** @type {Record<string, import('../lib/deployment.mjs').DeployedNode>} */
  nodes = {};
  /** The clients without a node. @type {Record<string, Remote>} */
  remotes = {};
  /** Steps use these values as $NAME, and results show them so. @type {Record<string, string>} */
  variables = {};
  #scope;
  #programs;
  #site;
  #top;

  /** @param {Programs} programs */
  constructor(scope, { firnd, firn }) {
    this.#scope = scope;
    this.#programs = { firnd: resolve(firnd), firn: resolve(firn) };
    this.#top = this.variables.TOP = tempDir(scope);
    mkdirSync(join(this.#top, 'bin'));
    for (const [name, path] of Object.entries(this.#programs)) symlinkSync(path, join(this.#top, 'bin', name));
  }

  /** Create the network. The script performs the set-up, so that its commands are compared too. */
  async open(publisher) {
    this.#site = await Deployment.empty(this.#scope, { publisher, programs: this.#programs });
    const echo = createServer((request, response) => response.end(`${request.method} ${request.url}\n`));
    this.variables.ECHO = `unix:${join(tempDir(this.#scope, '/tmp'), 'echo')}`;
    await listen(this.#scope, echo, this.variables.ECHO.slice('unix:'.length));
    this.variables.CLIENT_IP = this.#site.address;
  }

  /** @param {string} name @param {string} member its name @param {string} token the name of a variable */
  addRemote(name, member, token) {
    mkdirSync(join(this.#top, name));
    this.remotes[name] = this.#site.remote(this.nodes[member], this.variables[token]);
  }

  /** The key follows from the name, so that every version sorts nodes and places replicas alike. */
  async startNode(name, args) {
    const dir = join(this.#top, `${name}.data`);
    for (const path of [dir, join(this.#top, name)]) mkdirSync(path, 0o700);
    writeFileSync(join(dir, 'key'), `${digest(name)}\n`, { mode: 0o600 });
    // This upgrade step keeps background copies from racing with the script's transfers.
    const hasCopies = execFileSync(this.#programs.firnd, ['--help-settings']).includes('files.copies');
    const node = await this.#site.startNode(name, { dir, args: hasCopies ? [...args, '--files.copies=1'] : args });
    this.nodes[name] = node;
    Object.assign(this.variables, {
      [name]: node.id, [`${name}_ip`]: node.ns.address, [`${name}_run`]: dirname(node.socket),
      [`${name}_http`]: new URL(node.url('')).host,
      [`${name}_author`]: (await node.api('GET', '/authors')).items[0].id,
      VERSION: (await node.node()).version,
    });
  }

  /** Returns a copy of `result` that does not depend on the run. */
  normalize(result) {
    let text = JSON.stringify(result);
    for (const [name, value] of Object.entries(this.variables)) text = text.replaceAll(value, () => `$${name}`);
    return JSON.parse(text.replace(TIME, '$TIME').replace(SERIAL, '$SERIAL'));
  }

  #expand(text) {
    return text.replace(/\$(\w+)/g, (_, name) => this.variables[name]);
  }

  /** Start a line of bash in the working directory of a node, as root there, or of a remote client. @returns {Background & {closed: Promise<unknown>}} */
  spawn(name, line) {
    const cwd = join(this.#top, name);
    const { ASAN_OPTIONS, UBSAN_OPTIONS, TSAN_OPTIONS, PATH } = process.env;
    const [node, args] = [this.nodes[name], ['-o', 'pipefail', '-c', line]];
    const child = guard(spawn(...node?.ns.enter('bash', args) ?? ['bash', args], {
      cwd, stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        ...this.variables, ASAN_OPTIONS, UBSAN_OPTIONS, TSAN_OPTIONS, HOME: cwd, PATH: `${this.#top}/bin:${PATH}`,
        ...this.remotes[name]?.env ?? { FIRN_URL: `http://${node.http}`, FIRN_DATA_DIR: node.dir },
        FIRN_SIGNING_KEY: this.#site.publisher.file,
      },
    }));
    const text = { stdout: '', stderr: '' };
    for (const pipe in text) child[pipe].setEncoding('utf8').on('data', (data) => { text[pipe] += data; });
    const closed = once(child, 'close');
    this.#scope.after(() => child.kill('SIGKILL'));
    return {
      closed,
      read: () => ({
        exit: child.exitCode ?? child.signalCode, out: parseLines(text.stdout),
        lacksNewline: /[^\n]$/.test(text.stdout), stderr: text.stderr,
      }),
      stop() {
        child.kill();
        return within(STEP_MS, `${line} ends`, closed);
      },
    };
  }

  async run(name, line) {
    const child = this.spawn(name, line);
    await within(2 * STEP_MS, `${line} ends`, child.closed);
    return child.read();
  }

  /** @param {string} line as in "GET /blobs", below /api/v1 @param {RequestOptions} options */
  async request(name, line, { json, body, headers } = {}) {
    const [method, path] = this.#expand(line).split(' ');
    const options = (json ?? body ?? headers) && JSON.parse(this.#expand(JSON.stringify({ json, body, headers })));
    const response = await (this.remotes[name] ?? this.nodes[name]).call(method, `/api/v1${path}`, options);
    return {
      status: response.status,
      headers: Object.fromEntries([...response.headers].filter(([header]) => HEADERS.includes(header))),
      body: Buffer.isBuffer(response.body) ? String(response.body) : response.body,
    };
  }

  /** Open a stream of server-sent events. @returns {Promise<Background>} */
  async subscribe(name, path) {
    const controller = new AbortController();
    this.#scope.after(() => controller.abort());
    const client = this.remotes[name] ?? new Remote([this.nodes[name].url('')], this.nodes[name].ownerToken());
    const response = await client.open('GET', `/api/v1${this.#expand(path)}`, { signal: controller.signal });
    const result = { status: response.statusCode, events: [], state: 'open' };
    async function receive() {
      for await (const { type, data } of sseEvents(response)) result.events.push({ event: type, ...data });
      result.state = 'ended';
    }
    const ended = receive().catch((error) => {
      if (!controller.signal.aborted) result.state = error.message;
    });
    return {
      read: () => result,
      stop() {
        controller.abort();
        return ended;
      },
    };
  }
}
