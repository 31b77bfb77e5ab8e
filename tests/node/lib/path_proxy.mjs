// A proxy that serves a node below a path, as nginx does with
// `location /firn/ { proxy_pass http://node/; }`.

import { createServer, request } from 'node:http';

import { serve } from './server.mjs';

/**
 * Gives the address of the node behind it: "http://127.0.0.1:PORT/firn/". If `intercept` returns
 * { status, json } for a request, the proxy reads that request and responds itself.
 */
export async function pathProxy(t, node, path = '/firn/', intercept = () => null) {
  const server = createServer((req, res) => {
    if (!req.url.startsWith(path)) {
      res.writeHead(404).end();
      return;
    }
    const own = intercept(req);
    if (own) {
      req.resume().on('end', () => res.writeHead(own.status).end(JSON.stringify(own.json)));
      return;
    }
    const out = request(node.url(req.url.slice(path.length - 1)),
      { method: req.method, headers: req.headers }, (answer) => {
        res.writeHead(answer.statusCode, answer.headers);
        answer.pipe(res);
      });
    out.on('error', () => res.destroy());
    res.on('close', () => out.destroy());
    req.pipe(out);
  });
  return await serve(t, server) + path;
}
