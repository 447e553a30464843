// What DNS or a load balancer does for one user: it leads to the first gateway that is ready.
import { once } from 'node:events';
import https from 'node:https';
import net from 'node:net';

const CHECK_EVERY_MS = 1000;

/** Passes TLS through to one of the addresses, which are HOST:PORT. Returns its own port. */
export async function balance(addresses) {
  const gateways = addresses.map(address => ({ host: address.split(':')[0], port: address.split(':')[1], isReady: true }));
  setInterval(() => gateways.forEach(check), CHECK_EVERY_MS);
  const server = net.createServer(caller => {
    caller.on('error', () => caller.destroy());
    pass(caller, gateways.filter(gateway => gateway.isReady).concat(gateways));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server.address().port;
}

function check(gateway) {
  const request = https.get({ host: gateway.host, port: gateway.port, path: '/readyz', rejectUnauthorized: false, agent: false });
  request.on('response', response => gateway.isReady = response.resume().statusCode === 200);
  request.on('error', () => gateway.isReady = false);
}

async function pass(caller, gateways) {
  for (const { host, port } of gateways) {
    const gateway = net.connect({ host, port, noDelay: true });
    if (!await once(gateway, 'connect').then(() => true, () => false)) continue;
    gateway.on('error', () => caller.destroy());
    caller.on('close', () => gateway.destroy());
    caller.setNoDelay().pipe(gateway).pipe(caller);
    return;
  }

  caller.destroy();
}
