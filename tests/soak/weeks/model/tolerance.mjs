// The option --tolerate.

import { mentions, Violation } from './violation.mjs';

export class Tolerance {
  /** `value`: a number of hosts, a percentage, or undefined to omit the option. */
  constructor(value) {
    this.value = value;
    this.args = value === undefined ? [] : ['--tolerate', value];
  }

  static draw(draw) {
    return new Tolerance(draw.pick(['1', '1', '2', '50%']));
  }

  /** How many of `hosts` may be missing. A release needs at least one. */
  among(hosts) {
    const number = Number.parseInt(this.value ?? '0', 10);
    return Math.min(this.value?.endsWith('%') ? Math.floor(hosts * number / 100) : number, Math.max(hosts - 1, 0));
  }

  /** The wait `done` for at most `hosts` has succeeded without the nodes `missing`. */
  verify(done, missing, hosts) {
    const detail = `${missing.map(({ name }) => name)}; ${done.summary}`;
    if (missing.length > this.among(hosts))
      throw new Violation(8, 'a wait succeeds without more hosts than it tolerates', detail);
    if (!missing.every(({ name }) => mentions(done.err, name)))
      throw new Violation(8, 'a wait does not name a missing host', detail);
  }
}
