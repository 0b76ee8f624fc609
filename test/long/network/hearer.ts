/**
 * A program for the network namespace of a container. `hearer.ts NAME FILE` says its name on each of its
 * networks, by multicast and by both kinds of broadcast. It appends a line to the file for each other
 * container that it hears.
 */
import { createSocket } from 'node:dgram';
import { appendFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';

const [name = '', file = ''] = process.argv.slice(2);
const GROUP = '239.6.7.8';
const PORT = 5400;
const links = Object.values(networkInterfaces())
  .flatMap((all = []) => all)
  .filter(({ family, internal }) => family === 'IPv4' && !internal);

const heard = new Set<string>();
const listener = createSocket('udp4', (message) => {
  const text = String(message);
  if (heard.has(text) || text.startsWith(`${name} `)) return;
  heard.add(text);
  appendFileSync(file, `${name} hears ${text}\n`);
});
listener.bind(PORT, () => {
  for (const { address } of links) listener.addMembership(GROUP, address);
});

for (const { address, netmask } of links) {
  const mask = netmask.split('.').map(Number);
  const last = address.split('.').map((byte, at) => Number(byte) | (255 - mask[at]!));
  const ways = { multicast: GROUP, broadcast: '255.255.255.255', subnet: last.join('.') };
  const sender = createSocket('udp4').bind(0, address, () => sender.setBroadcast(true));
  for (const [way, to] of Object.entries(ways))
    setInterval(() => sender.send(`${name} by ${way}`, PORT, to, (error) => error && process.exit()), 250);
}
