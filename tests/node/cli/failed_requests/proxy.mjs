// A proxy in front of a node. It records the requests of a command, and fails one of them.

import { once } from 'node:events';
import { Agent, createServer, request } from 'node:http';

import { serve } from '../../lib/server.mjs';

const drain = (message) => once(message.resume(), 'end');

const respond = (status, type, body) => async ({ req, res }) => {
  await drain(req);
  res.writeHead(status, { 'content-type': type, 'content-length': body.length }).end(body);
};

/** The ways in which a request fails. Only the last one lets the node act. */
export const FAULTS = {
  '502': respond(502, 'text/html', '<html><h1>502 Bad Gateway</h1></html>'),
  'a foreign 404': respond(404, 'text/html', '<html><h1>404 Not Found</h1></html>'),
  'a foreign page': respond(200, 'text/html', '<html><h1>Please sign in</h1></html>'),
  'foreign JSON': respond(200, 'application/json', '{}'),
  async 'a close before the node acts'({ req }) {
    await drain(req);
    req.socket.destroy();
  },
  // A write loses its complete response, and a read loses the end of its body.
  async 'a close after the node acts'({ req, res, forward }) {
    const response = await forward();
    if (req.method !== 'GET') {
      await drain(response);
      req.socket.destroy();
      return;
    }
    const { value: start = '' } = await response[Symbol.asyncIterator]().next();
    res.writeHead(response.statusCode, response.headers);
    res.write(start.slice(0, start.length / 2), () => req.socket.destroy());
  },
};

export const isWrite = (name) => !/^(GET|HEAD) /.test(name);

export class FaultyProxy {
  /** The requests since arm(), each as "METHOD /path". The second one of a kind ends with " #2". */
  requests = [];
  hasForwardedWrite = false;
  #plan = {};
  #node;
  #agent = new Agent({ keepAlive: true, timeout: 1000 });

  /** `generalize(path)` replaces the parts of a path that differ between two runs. */
  static async start(scope, node, generalize) {
    const proxy = new this();
    proxy.#node = node;
    proxy.url = await serve(scope, createServer((req, res) => {
      const name = proxy.#record(`${req.method} ${generalize(req.url.replace(/^\/api\/v1|\?.*/g, ''))}`);
      proxy.#handle(name, req, res).catch(() => req.socket.destroy());
    }));
    scope.after(() => proxy.#agent.destroy());
    return proxy;
  }

  /** Begin a run in which the request `failing` fails with `fault`, a key of FAULTS. The proxy awaits
   * `onResponse(name)` before it forwards a response. */
  arm(plan) {
    this.requests = [];
    this.hasForwardedWrite = false;
    this.#plan = plan;
  }

  #record(kind) {
    const count = this.requests.filter((name) => name.split(' #')[0] === kind).length;
    this.requests.push(count === 0 ? kind : `${kind} #${count + 1}`);
    return this.requests.at(-1);
  }

  async #handle(name, req, res) {
    const { failing, fault, onResponse } = this.#plan;
    const forward = () => {
      this.hasForwardedWrite ||= isWrite(name);
      return this.#forward(req, res);
    };
    if (name === failing) {
      await FAULTS[fault]({ req, res, forward });
      return;
    }
    const response = await forward();
    await onResponse?.(name);
    res.writeHead(response.statusCode, response.headers).flushHeaders();
    response.on('error', () => req.socket.destroy()).pipe(res);
  }

  async #forward(req, res) {
    const headers = { ...req.headers, host: this.#node.http };
    delete headers.expect;
    const upstream = request(this.#node.url(req.url), { method: req.method, headers, agent: this.#agent });
    upstream.on('error', () => req.socket.destroy());
    res.on('close', () => res.writableFinished || upstream.destroy());
    const [response] = await once(req.pipe(upstream), 'response');
    return response;
  }
}
