/**
 * The agent keeps DNS replies in memory: a kept reply has the same bytes as a new one, for every client and
 * rotation.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { answerDnsQuery } from '../../../protocol/network/dns/answer.ts';
import { clearDnsClients } from '../../../protocol/network/dns/client.ts';
import { applyDelta, type MeshZone, setLocalSubnets } from '../../../protocol/network/dns/zone.ts';
import {
  BLOG,
  DOMAIN,
  HERE,
  hosts,
  mesh,
  NEIGHBOUR,
  question,
  SHOP,
  STRANGER,
  send,
  services,
} from './mesh.ts';

const RUNS = Number(process.env.FUZZ_RUNS ?? 20_000) / 100;

/**
 * Types 65 and 97 are the bytes of `A` and `a`: the memory must ignore letter case in names, but not in
 * types.
 */
const types = ['A', 'AAAA', 'SRV', 'ANY', 'UNKNOWN_65', 'UNKNOWN_97', 'SOA', 'NS', 'PTR', 'AXFR'];
const names = [
  `web.shop.${DOMAIN}`,
  `db.${DOMAIN}`,
  `_http._tcp.web.shop.${DOMAIN}`,
  `_http._tcp.db.${DOMAIN}`,
  `big.${DOMAIN}`,
  `shop.${DOMAIN}`,
  `nope.${DOMAIN}`,
  DOMAIN,
  'localhost',
  '2.0.17.172.in-addr.arpa',
  'www.example.com',
];
const edns = [undefined, {}, { udpPayloadSize: 600, flags: 0x8000 }, { ednsVersion: 1 }];

const asked = fc.record({
  name: fc.constantFrom(...names),
  type: fc.constantFrom(...types),
  edns: fc.constantFrom(...edns),
  flags: fc.constantFrom(0, 0x0100, 0x0110, 0x0630, 0x1000),
  class: fc.constantFrom('IN', 'IN', 'IN', 'CH'),
  client: fc.constantFrom(HERE, SHOP, BLOG, NEIGHBOUR, STRANGER, `::ffff:${SHOP}`),
  transport: fc.constantFrom('udp' as const, 'tcp' as const),
  rotation: fc.nat(7),
  /** `letters` says which letters are upper case, `spoilt` which byte is changed. */
  letters: fc.nat(),
  spoilt: fc.option(fc.record({ at: fc.nat(80), byte: fc.nat(255) }), { nil: undefined, freq: 5 }),
});
type Asked = typeof asked extends fc.Arbitrary<infer T> ? T : never;

const news: readonly ((zone: MeshZone) => void)[] = [
  (zone) => applyDelta(zone, { serial: 8, services: [['01', null]] }),
  (zone) => applyDelta(zone, { serial: 9, services: services.map((one) => [one.id, one]) }),
  (zone) => applyDelta(zone, { serial: 10, services: [], hosts: hosts.slice(0, 1) }),
  (zone) => setLocalSubnets(zone, []),
  (zone) => {
    zone.recursive = !zone.recursive;
  },
];

function packetOf({ name, type, letters, spoilt, ...rest }: Asked): Uint8Array {
  const mixed = [...name].map((letter, i) => ((letters >> (i % 31)) & 1 ? letter.toUpperCase() : letter));
  const packet = question(mixed.join(''), type, rest);
  if (spoilt !== undefined && spoilt.at < packet.length) packet[spoilt.at] = spoilt.byte;
  return packet;
}

test('a reply from memory equals the reply that a new zone makes', async () => {
  const steps = fc.array(fc.oneof({ weight: 20, arbitrary: asked }, fc.constantFrom(...news)), {
    minLength: 50,
    maxLength: 100,
  });
  await fc.assert(
    fc.property(steps, (all) => {
      const [warm, cold] = [mesh(), mesh()];
      for (const step of all) {
        if (typeof step === 'function') {
          step(warm);
          step(cold);
          continue;
        }
        clearDnsClients(cold.clients);
        const packet = packetOf(step);
        expect(send(warm, packet, step).bytes).toEqual(send(cold, packet, step).bytes);
      }
    }),
    { numRuns: RUNS },
  );
});

test('a repeated question is answered from memory', () => {
  const zone = mesh();
  const packet = question(`web.shop.${DOMAIN}`, 'A');
  const before = send(zone, packet).bytes;
  const { kept, keptBytes } = zone.clients;
  expect(keptBytes).toBeGreaterThan(before.length);
  const lastAt = kept.indexOf(before.at(-1)!, before.length - 1);
  kept[lastAt]! ^= 0xff;
  expect(send(zone, packet).bytes.at(-1)).toBe(before.at(-1)! ^ 0xff);
});

test('the memory for replies stays bounded with endless strangers and questions', () => {
  const zone = mesh();
  const out = new Uint8Array(1232);
  for (let i = 0; i < 10_000; i++) {
    const address = `198.18.${i >> 8}.${i & 0xff}`;
    answerDnsQuery(question(`n${i}.${DOMAIN}`, 'A'), 'udp', address, zone, i, out);
  }
  expect(zone.clients.byAddress.size).toBeLessThan(5_000);
  expect(zone.clients.byStanding.size).toBe(1);
  expect(zone.clients.keptBytes).toBe(0);
  for (let type = 0; type < 65_536; type++) {
    const packet = question(`big.${DOMAIN}`, 'A');
    packet.writeUInt16BE(type, packet.length - 4);
    answerDnsQuery(packet, 'udp', HERE, zone, 0, out);
    expect(zone.clients.keptBytes).toBeLessThan(17 * 1024 * 1024);
  }
});
