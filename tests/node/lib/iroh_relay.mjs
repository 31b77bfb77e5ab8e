// A strict relay server for iroh 1.x. It is not stock code, but stock clients accept it.

import { join } from 'node:path';

import { Child } from './child.mjs';
import { certificate } from './origin.mjs';
import { tempDir } from './scope.mjs';
import { until } from './wait.mjs';

export class IrohRelay {
  #child;

  /** The http: and https: URLs. Their clients reach each other. */
  url;
  tlsUrl;
  /** The environment in which a node trusts the certificate. */
  env;

  /** `ns`, `host`: where to listen. `names`: the certificate's subjectAltName. `version`: the
   * subprotocol. `token`: required of clients. `pingMs`: the interval of pings. */
  static async start(scope, { ns, host = '127.0.0.1', names = `IP:${host}`, ...options } = {}) {
    const relay = new IrohRelay();
    const dir = tempDir(scope);
    relay.#child = await Child.start(scope, 'iroh_relay.child.mjs',
      { host, ...certificate(dir, 'relay', names), ...options }, ns);
    relay.env = { SSL_CERT_FILE: join(dir, 'relay') };
    return Object.assign(relay, relay.#child.hello);
  }

  /** { bytes, connections, logins, refusals, cuts, clients, requests, violations }: forwarded bytes,
   * four counters, the ids that are logged in, the headers of each upgrade, and protocol errors. */
  stats() {
    return this.#child.ask('stats');
  }

  untilLoggedIn(...nodes) {
    return until('the nodes are logged in at the relay', async () => {
      const { clients } = await this.stats();
      return nodes.every(({ id }) => clients.includes(id));
    });
  }

  /** Drop all clients once, after forwarding this many more bytes. */
  cutAfter(bytes) {
    return this.#child.ask('cutAfter', { bytes });
  }

  /** Send these Buffers to a client, each as one frame. */
  send(id, ...frames) {
    return this.#child.ask('send', { id, frames });
  }

  /** Drop all clients and close the ports, until resume(). */
  stop() {
    return this.#child.ask('stop');
  }

  resume() {
    return this.#child.ask('resume');
  }
}
