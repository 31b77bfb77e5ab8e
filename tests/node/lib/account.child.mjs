// A client under another Unix account. See account.mjs.

import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';

import { serve } from './child.mjs';

serve({
  start({ uid }) {
    process.setgroups([]);
    process.setgid(uid);
    process.setuid(uid);
  },

  async request({ body, ...options }) {
    const [response] = await once(request({ ...options, agent: false }).end(body), 'response');
    const { statusCode: status, headers } = response;
    return { status, headers, text: Buffer.concat(await response.toArray()).toString('latin1') };
  },

  async sendAndClose({ text, ...address }) {
    const socket = connect(address);
    await once(socket, 'connect');
    socket.write(text, () => socket.destroy());
    await once(socket, 'close');
  },
});
