// Runs each step on two installations at once, and collects the differences that have no reason.

import assert from 'node:assert/strict';

import { STEP_MS, until } from '../lib/wait.mjs';
import { differences } from './differences.mjs';
import { Installation } from './installation.mjs';

/**
 * @typedef {object} Change an intended difference
 * @property {string} reason
 * @property {string} upgrade what a user who relies on the former result must do
 * @property {Record<string, string[]>} steps the exact differences, by the title of their step
 *
 * @typedef {object} StepOptions
 * @property {number} [expect] the exit code or status of a step that fails in at least one version
 * @property {string} [save] the variable that receives the output of a command
 * @property {boolean} [converges] the step reads what other nodes report periodically, so the versions
 *   only have to reach the same result
 *
 * @typedef {StepOptions & import('./differences.mjs').Rules & import('./installation.mjs').RequestOptions} Options
 */

const MEASURED = ['rtt*_ms', 'rtt_ms.*', 'loss', 'rx_bps', 'tx_bps', 'rate_bps', 'free', 'free_bytes', 'uptime_s', 'counter'];
// The wording of messages is not stable. A signature covers the cluster's random id.
const IGNORED = ['stderr', 'title', 'detail', 'hint', 'text', 'signature'];

/** If the exit code or the status differs, that is the only difference, because the others follow from it. */
function compare([before, after], { measured = [], ignored = [], ...rules }) {
  const outcome = differences({ exit: before.exit, status: before.status }, after);
  if (outcome.length > 0) return outcome;
  return differences(before, after, { ...rules, measured: [...MEASURED, ...measured], ignored: [...IGNORED, ...ignored] });
}

/** Whether `whole` has all fields and items of `part`. */
const contains = (whole, part) => differences(part, whole, { growing: ['*'] }).length === 0;

export class Transcript {
  #installations;
  #intended;
  #titles = new Set();
  #problems = [];

  /**
   * @param {import('./installation.mjs').Programs[]} versions the earlier and the later one
   * @param {Change[]} changes
   */
  constructor(scope, versions, changes) {
    this.#installations = versions.map((programs) => new Installation(scope, programs));
    this.#intended = changes.flatMap(({ reason, upgrade, steps }) => {
      assert.ok(reason && upgrade, 'a change needs a reason and an upgrade step');
      return Object.entries(steps).flatMap(([title, lines]) => lines.map((line) => ({ title, line })));
    });
  }

  /** The number of steps so far. */
  get length() {
    return this.#titles.size;
  }

  /** Differences without a reason, and reasons without a difference. Complete after the last step. */
  get problems() {
    return [...this.#problems, ...this.#intended.filter(({ title }) => !this.#titles.has(title))
      .map(({ title }) => `${title}\n    has a reason, but did not run`)];
  }

  /** Call `action(installation, index)` for both versions. */
  both(action) {
    return Promise.all(this.#installations.map(action));
  }

  /**
   * Compare the results of `action`. A repeated title gets a number.
   * @param {string} name @param {Options} options
   */
  async step(name, options, action) {
    let title = name;
    for (let n = 2; this.#titles.has(title); n++) title = `${name} (${n})`;
    this.#titles.add(title);
    const intended = this.#intended.filter((change) => change.title === title).map(({ line }) => line);

    let results, problems;
    const agree = async () => {
      results = await this.both(async (installation, i) => installation.normalize(await action(installation, i)));
      const found = compare(results, options);
      problems = [...found.filter((line) => !intended.includes(line)),
        ...intended.filter((line) => !found.includes(line)).map((line) => `no longer differs: ${line}`)];
      return problems.length === 0;
    };
    // After the timeout, `problems` has the differences that remain. A run that has already failed waits less.
    const timeout = this.#problems.length === 0 ? STEP_MS : STEP_MS / 9;
    if (!await agree() && options.converges) await until('the results agree', agree, timeout).catch(() => {});

    // Otherwise a mistake in the script would compare two usage errors.
    if (!results.some(({ exit, status }) => options.expect ? (exit ?? status) === options.expect : exit === 0 || status < 300))
      problems.push(`neither version has the expected outcome: ${JSON.stringify(results[1])}`);
    if (problems.length > 0) {
      const messages = results.filter(({ exit }) => exit).map(({ stderr }) => `(${stderr.trim()})`);
      this.#problems.push([title, ...problems, ...messages].join('\n    '));
    }
    if (process.env.SHOW) console.log(`${title}\n    ${JSON.stringify(results[1])}`);
  }

  /** Wait until the result of `action` contains or satisfies `part` in both versions. This is not a step. */
  until(name, part, action) {
    return this.both(async (installation, i) => {
      let result;
      await until(`${name} has ${JSON.stringify(part) ?? part}`, async () => {
        result = installation.normalize(await action(installation, i));
        return typeof part === 'function' ? part(result) : contains(result, part);
      }).catch((error) => assert.fail(`${installation.variables.VERSION}: ${error.message}: ${JSON.stringify(result)}`));
    });
  }
}

/** The node or the remote client of one name in both installations, as the script uses it. */
export class Host {
  #transcript;
  #name;

  /** @param {Transcript} transcript @param {string} name */
  constructor(transcript, name) {
    this.#transcript = transcript;
    this.#name = name;
  }

  /** @param {string[]} args the daemon's settings */
  start(args) {
    return this.#transcript.both((installation) => installation.startNode(this.#name, args));
  }

  /** Become a remote client of `member`. @param {string} member @param {string} token the name of a variable */
  connect(member, token) {
    return this.#transcript.both((installation) => installation.addRemote(this.#name, member, token));
  }

  restart() {
    return this.#transcript.both(({ nodes }) => nodes[this.#name].stopAndRestart());
  }

  stop() {
    return this.#transcript.both(({ nodes }) => nodes[this.#name].stop());
  }

  /** Run a line of bash that must succeed, without comparing its output. */
  prepare(line) {
    return this.#transcript.both(async (installation) => {
      const { exit, stderr } = await installation.run(this.#name, line);
      assert.equal(exit, 0, `${line}: ${stderr}`);
    });
  }

  /** Compare the exit code and the output of a line of bash. @param {Options} options */
  run(line, options = {}) {
    return this.#transcript.step(`${this.#name}: ${line}`, options, async (installation) => {
      const result = await installation.run(this.#name, line);
      if (options.save && result.out.length > 0) installation.variables[options.save] = result.out[0][0];
      return result;
    });
  }

  /** Compare the status, the headers and the body of a response. @param {Options} options */
  request(line, options = {}) {
    return this.#transcript.step(`${this.#name}: ${line}`, options,
      (installation) => installation.request(this.#name, line, options));
  }

  /** Wait until `path` exists, and its body contains or satisfies `body`. */
  until(path, body = () => true) {
    const part = typeof body === 'function' ? (response) => response.status === 200 && body(response.body) : { status: 200, body };
    return this.#transcript.until(`${this.#name}: ${path}`, part,
      (installation) => installation.request(this.#name, `GET ${path}`));
  }

  /** Start a command. `until(line)` waits for a line of its output; `stop()` sends SIGTERM, and compares. */
  async spawn(line) {
    const name = `${this.#name}: ${line}`;
    const children = await this.#transcript.both((installation) => installation.spawn(this.#name, `exec ${line}`));
    return {
      until: (part) => this.#transcript.until(name, { out: [part] }, (_, i) => children[i].read()),
      stop: (options = {}) => this.#transcript.step(name, options, (_, i) => children[i].stop().then(children[i].read)),
    };
  }

  /**
   * Open an event stream. `until(event)` waits for an event. `stop()` requires each event of the earlier
   * version from the later one, except those that `transient` selects, which depend on timing.
   */
  async subscribe(path, transient = () => false) {
    const name = `${this.#name}: GET ${path}`;
    const streams = await this.#transcript.both((installation) => installation.subscribe(this.#name, path));
    function read(_, i) {
      const { events, ...result } = streams[i].read();
      const distinct = new Map(events.filter((event) => !transient(event)).map((event) => [JSON.stringify(event), event]));
      return { ...result, events: [...distinct.values()] };
    }
    return {
      until: (event) => this.#transcript.until(name, { events: [event] }, read),
      stop: async (options) => {
        await this.#transcript.step(name, { ...options, growing: ['events'], converges: true }, read);
        await Promise.all(streams.map((stream) => stream.stop()));
      },
    };
  }
}
