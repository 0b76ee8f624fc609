/**
 * Sends queries that are nearly right over real sockets: none may end the server, stop it or make its memory
 * grow. `SHOAL_TEST_PACKETS=1000000 npx vitest run test/dns/fuzz.test.ts` sends a million.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { MAX_DNS_UDP_BYTES } from '../../protocol/network/dns/wire.ts';
import { DOMAIN, question } from '../unit/naming/mesh.ts';
import { openBatches } from './batch.ts';
import { createMutator } from './mutate.ts';

const PACKETS = Number(process.env['SHOAL_TEST_PACKETS'] ?? 20_000);
const SEED = Number(process.env['SHOAL_TEST_SEED'] ?? 1);
const BATCH = 64;
/** Share of packets that warm the server up. Its memory counts from then on. */
const WARM = 0.25;
const GROWTH_MB_MAX = 40;
/** One in so many batches goes over TCP. */
const TCP_EVERY = 8;

const residentMb = (pid: number): number =>
  Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024;

test('no query ends the server, stops it or makes its memory grow', {
  timeout: 300_000 + PACKETS,
}, async () => {
  const server = fork(new URL('stalling-agent.ts', import.meta.url));
  const [port] = await once(server, 'message');
  const wires = { udp: await openBatches(port), tcp: await openBatches(port, 'tcp') };
  const mutator = createMutator(SEED);
  const ordinary = question(`web.shop.${DOMAIN}`, 'A');
  let replied = 0;
  let warmMb = 0;
  for (let sent = 0, batch = 0; sent < PACKETS; sent += BATCH, batch++) {
    if (warmMb === 0 && sent >= PACKETS * WARM) warmMb = residentMb(server.pid!);
    const transport = batch % TCP_EVERY === 0 ? 'tcp' : 'udp';
    const packets = Array.from({ length: BATCH }, () => mutator.next());
    const replies = await wires[transport].exchange(packets, ordinary);
    for (const reply of replies) {
      if (reply === undefined) continue;
      replied++;
      if (transport === 'udp' && reply.length > MAX_DNS_UDP_BYTES)
        expect(reply.length).toBe(MAX_DNS_UDP_BYTES);
      if ((reply[2]! & 0x80) === 0) expect(reply.toString('hex')).toBe('a response');
    }
  }
  expect(server.exitCode).toBe(null);
  expect(residentMb(server.pid!) - warmMb).toBeLessThan(GROWTH_MB_MAX);
  // Most packets are correct enough to get an answer.
  expect(replied / PACKETS).toBeGreaterThan(0.7);
  console.info(
    `${PACKETS} packets, ${replied} replies, ${warmMb.toFixed()} to ${residentMb(server.pid!).toFixed()} MB`,
  );
  for (const wire of Object.values(wires)) wire.close();
  server.kill();
});
