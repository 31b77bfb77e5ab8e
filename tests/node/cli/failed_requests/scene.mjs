// The surroundings of one job: a new node behind a faulty proxy, and a working directory.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { Client } from '../../lib/cli.mjs';
import { startNode } from '../../lib/cluster.mjs';
import { writeFiles } from '../../lib/content.mjs';
import { Scope, tempDir } from '../../lib/scope.mjs';
import { STEP_MS, within } from '../../lib/wait.mjs';
import { FaultyProxy } from './proxy.mjs';
import { factsOfFolder, factsOfNode } from './state.mjs';

export class Scene extends Scope {
  /** By name. The command of the job goes to atlas. */
  nodes = {};
  /** The values of the words "$name" in command lines. */
  values = {};
  #job;

  /** Start atlas, and run the steps of `job.given`: functions of the scene, or command lines for run(). */
  static async create(job) {
    const scene = new this();
    try {
      await scene.#setUp(job);
    } catch (error) {
      await scene.close();
      throw error;
    }
    return scene;
  }

  async #setUp(job) {
    this.#job = job;
    const root = tempDir(this);
    this.dir = join(root, 'work');
    mkdirSync(this.dir);
    this.env = { HOME: this.dir, XDG_CACHE_HOME: join(root, 'cache') };
    this.atlas = await this.start('atlas', job.settings);
    this.proxy = await FaultyProxy.start(this, this.atlas, (path) => this.generalize(path));
    this.values.url = this.proxy.url;
    for (const step of job.given.flat(Infinity)) await (typeof step === 'string' ? this.run(step) : step(this));
  }

  /** `$name` becomes the node's id, and `$name_address` its "ID@IP:PORT". */
  async start(name, args) {
    // A copy of a file would appear as an effect of the command.
    const node = await startNode(this, { name, args, cores: 1, env: { FIRN_FILES_COPIES: '1' } });
    this.after(() => node.kill9());
    this.nodes[name] = node;
    Object.assign(this.values, { [name]: node.id, [`${name}_address`]: node.peer });
    return node;
  }

  write(files) {
    writeFiles(this.dir, files);
  }

  #expand(text) {
    return text.replace(/\$(\w+)/g, (word, name) => this.values[name] ?? word);
  }

  #options(node, env = {}) {
    const own = Object.entries(env).map(([name, value]) => [name, this.#expand(value)]);
    return { cwd: this.dir, env: { ...this.env, FIRN_TOKEN: node.ownerToken(), ...Object.fromEntries(own) } };
  }

  /** Run a command without the proxy, and return its output. "birch: ls" runs on birch. */
  run(line, { input, env } = {}) {
    const [, name = 'atlas', command] = /^(?:(\w+): )?(.*)/.exec(line);
    const node = this.nodes[name];
    return node.output(this.#expand(command).split(' '), { input, ...this.#options(node, env) });
  }

  /** Run a command through the proxy, as its owner. `plan` is for FaultyProxy.arm(). Returns
   * { code, signal, out, err, requests }, and throws if the command hangs. */
  async attempt(job, plan = {}) {
    const { code, signal, out = '', screen, err = screen } = await within(STEP_MS,
      `firn ${job.line} ends when ${plan.failing} fails with ${plan.fault}`, this.#launch(job, plan));
    return { code, signal, out: this.generalize(out), err: this.generalize(err), requests: this.proxy.requests };
  }

  #launch({ line, input, env, onTerminal, isEndless }, plan) {
    const client = new Client(this.proxy.url, { input, ...this.#options(this.atlas, env) });
    const args = this.#expand(line).split(' ');
    this.proxy.arm(plan);
    if (onTerminal) return client.terminal(args);
    const child = client.spawn(args);
    this.after(() => child.kill('SIGKILL'));
    if (isEndless) this.proxy.arm({ onResponse: () => setTimeout(() => child.kill('SIGINT'), 100) });
    return child.done;
  }

  /** The facts about atlas and the working directory, and those of `job.observe`. */
  async state() {
    const { observe, ignore } = this.#job;
    const facts = [...await factsOfNode(this.atlas), ...factsOfFolder(this.dir), ...await observe?.(this) ?? []];
    const state = new Set();
    for (const fact of facts.filter((it) => !ignore?.test(it))) {
      // Only these views have hashes of content, which are the same in each scene.
      let text = this.generalize(/^\/(files|blobs|tags|images|configs|docs) /.test(fact)
        ? fact.replace(/\b([0-9a-f]{7})[0-9a-f]{57}\b/g, '$1') : fact);
      while (state.has(text)) text += ', again';
      state.add(text);
    }
    return state;
  }

  /** Replace what differs between two scenes: paths, ports, ids, secrets and times. */
  generalize(text) {
    return Object.entries(this.nodes).reduce((it, [name, { id }]) => it.replaceAll(id, `$${name}`), text)
      .replace(/\/[\w/.-]*firn-test-\w+/g, 'DIR')
      .replace(/\b[\d.]{7,}:\d+/g, 'ADDRESS')
      .replace(/\d{4}-\d\d-\d\d( at |[ T])[\d:.]+Z?|\b\d{13,}\b|\b[\d.]+ (m?s|\w*B\/s)\b/g, 'TIME')
      .replace(/\b[0-9a-f]{8,}\b|\b[0-9a-f]{6}-\d+\b|[\w+=-]{32,}/g, 'ID');
  }
}
