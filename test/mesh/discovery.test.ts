/** Discovery on loopback: announcements to a whole network, and names that lead to members. */
import { createSocket } from 'node:dgram';
import { afterEach, expect, it } from 'vitest';
import {
  DISCOVERY_MULTICAST_IP,
  type DiscoverySocket,
  openDiscoverySocket,
} from '../../agent/drivers/mesh/multicast.ts';
import { createSeedDialler } from '../../agent/drivers/mesh/seeds.ts';
import { readAgentSettings } from '../../agent/startup/settings.ts';
import type { SocketAddress } from '../../protocol/base/identity.ts';
import { happens, until } from './nodes.ts';

const opened: DiscoverySocket[] = [];
/** Agents of other tests may send announcements on this machine too. */
const mark = Buffer.from(`discovery test ${process.pid}`);
const isOurs = (bytes: Uint8Array): boolean => mark.equals(bytes.subarray(0, mark.length));

function listen(address: string): Uint8Array[] {
  const heard: Uint8Array[] = [];
  const multicast = openDiscoverySocket(
    () => address,
    (bytes) => isOurs(bytes) && heard.push(bytes),
    () => undefined,
  );
  opened.push(multicast);
  return heard;
}

afterEach(async () => {
  for (const multicast of opened.splice(0)) await multicast.close();
});

it('every agent on a network receives an announcement, also several on one machine', async () => {
  const heard = [listen('127.0.0.1'), listen('127.0.0.1')];
  const large = Buffer.concat([mark, Buffer.alloc(5_000)]);
  await until('both have heard it', () => {
    opened[0]?.say(large);
    return heard.every((all) => all.length > 0);
  });
  expect(heard[1]?.[0]).toEqual(large);
});

/** Floods a new listener, and returns what it hears. */
async function floodListener(): Promise<Uint8Array[]> {
  const heard = listen('127.0.0.1');
  await until('it hears', () => {
    opened[0]?.say(mark);
    return heard.length > 0;
  });
  const stranger = createSocket('udp4');
  for (let i = 0; i < 3_000; i++) stranger.send(mark, DISCOVERY_MULTICAST_IP.port, '127.0.0.1');
  await new Promise((resolve) => stranger.send(mark, DISCOVERY_MULTICAST_IP.port, '127.0.0.1', resolve));
  stranger.close();
  return heard;
}

it('most announcements of a flood are ignored', async () => {
  let heard = await floodListener();
  // The socket that was bound last gets the flood, and that may belong to an agent of another test.
  if (!(await happens(() => heard.length >= 50, 5_000))) heard = await floodListener();
  await until('the flood is over', () => heard.length >= 50);
  expect(heard.length).toBeLessThan(500);
});

it('a seed is dialled at every address of its name, except those already connected', async () => {
  const dialled: SocketAddress[] = [];
  const complaints: string[] = [];
  const seeds = createSeedDialler(
    [
      { address: '127.0.0.1', port: 7946 },
      { address: '127.0.0.2', port: 7946 },
      { address: 'no-such-host.invalid', port: 7946 },
    ],
    async (at) => void dialled.push(at),
    (line) => complaints.push(line),
  );
  seeds.dial([{ address: '127.0.0.2', port: 7946 }]);
  await until('the name without addresses is told of', () => complaints.length === 1);
  expect(dialled).toEqual([{ address: '127.0.0.1', port: 7946 }]);
  expect(complaints[0]).toMatch(/^cannot reach the seed no-such-host\.invalid: /);
});

it.each([
  ['shoal.example.org', 'shoal.example.org', 7946],
  ['shoal.example.org:7000', 'shoal.example.org', 7000],
  ['fd00::1', 'fd00::1', 7946],
  ['[fd00::1]:7000', 'fd00::1', 7000],
])('--seed %s', (text, address, port) => {
  expect(readAgentSettings(['--seed', text], {})?.seeds).toEqual([{ address, port }]);
});

it.each(['', 'two words', 'shoal.example.org:0', 'shoal.example.org:99999'])(
  '--seed %j is refused',
  (text) => {
    expect(() => readAgentSettings(['--seed', text], {})).toThrow(/write NAME or NAME:PORT/);
  },
);
