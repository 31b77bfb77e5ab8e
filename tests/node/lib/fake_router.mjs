// A UPnP router that grants only permanent leases. A program, to run in a namespace:
//
//     node fake_router.mjs OWN_ADDRESS EXTERNAL_ADDRESS
//
// It prints "ready", then a line for each mapping request: "add LEASE" or "delete".

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:http';

const [own, external] = process.argv.slice(2);
const DEVICE = 'urn:schemas-upnp-org:device:InternetGatewayDevice:1';
const SERVICE = 'urn:schemas-upnp-org:service:WANIPConnection:1';

const service = (type) =>
  `<service><serviceType>${type}</serviceType><controlURL>/control</controlURL></service>`;
const description = `<root><device><deviceType>${DEVICE}</deviceType><serviceList>${
  service('urn:schemas-upnp-org:service:WANCommonInterfaceConfig:1')}${service(SERVICE)
}</serviceList></device></root>`;

/** [status, XML] */
function respond(action, body) {
  if (action === 'GetStatusInfo') return [200, '<NewConnectionStatus>Connected</NewConnectionStatus>'];
  if (action === 'GetExternalIPAddress') {
    return [200, `<NewExternalIPAddress>${external}</NewExternalIPAddress>`];
  }
  if (action === 'DeletePortMapping') console.log('delete');
  if (action === 'AddPortMapping') {
    const [, lease] = /<NewLeaseDuration>(\d+)/.exec(body);
    console.log(`add ${lease}`);
    if (lease !== '0') return [500, '<errorCode>725</errorCode>'];
  }
  return [200, ''];
}

const http = createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray()).toString();
  if (request.method === 'GET') {
    response.end(description);
    return;
  }
  const [status, xml] = respond(/#(\w+)/.exec(request.headers.soapaction)[1], body);
  response.statusCode = status;
  response.end(`<Envelope><Body>${xml}</Body></Envelope>`);
});
await once(http.listen(0, own), 'listening');

const ssdp = createSocket('udp4').on('message', (_, from) => ssdp.send(
  `HTTP/1.1 200 OK\r\nST: ${DEVICE}\r\nUSN: uuid:1::${DEVICE}\r\n` +
  `LOCATION: http://${own}:${http.address().port}/root.xml\r\n\r\n`, from.port, from.address));
await once(ssdp.bind(1900), 'listening');
ssdp.addMembership('239.255.255.250', own);
console.log('ready');
