/**
 * Runs DNS in a process whose main thread stalls from a message until a byte on its input, and then reports
 * what DNS counted.
 */
import { readSync } from 'node:fs';
import { startDns } from '../../agent/drivers/dns/server.ts';
import { DOMAIN, hosts, services } from '../unit/naming/mesh.ts';

const listen = [{ address: '127.0.0.1', port: 0 }];
const dns = await startDns({
  listen,
  domain: DOMAIN,
  self: 'h1',
  localSubnets: ['127.0.0.0/8'],
  upstreams: [],
  // A dead thread would be replaced. Here that must end the test.
  log: (line) => {
    throw new Error(line);
  },
});
dns.update({ serial: 7, services: services.map((one) => [one.id, one]), hosts });

process.on('message', () => {
  process.send?.('stalling');
  readSync(0, Buffer.alloc(1));
  process.send?.(dns.numbers());
});
process.on('disconnect', () => process.exit());
process.send?.(dns.bound[0]?.port);
