/** DNS while others send nonsense, never finish their question or never fetch the answer. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Bed, endAll, expectUnharmed, SPARE, startBed, under, untilItHolds, vitalsOf } from './bed.ts';
import { ATTACKER, crowd } from './crowd.ts';
import { shoot } from './datagrams.ts';
import { framed, LOOPS, query } from './dns-packets.ts';
import { garbage, mutated } from './noise.ts';

let bed: Bed;
beforeAll(async () => {
  bed = await startBed('dns');
});
afterAll(endAll);

const target = () => ({ port: bed.victim.dns, address: '127.0.0.1' });
const name = 'dns-victim.hosts.shoal.internal';

it.each([
  ['noise', () => garbage(600)],
  ['broken questions', () => mutated(query(name, 1232))],
  ['pointers that lead in circles', (i: number) => LOOPS[i % LOOPS.length] ?? LOOPS[0]!],
])('datagrams of %s keep nobody from an answer', async (_, packet) => {
  const watched = await under(bed, () => shoot(target(), 20_000, packet));
  await expectUnharmed(bed, watched);
});

it.each([
  ['send nothing', 10_000, Buffer.alloc(0)],
  ['never end their question', 2_000, Buffer.from('00ff0007', 'hex')],
  ['begin a question of 64 kB', 2_000, Buffer.concat([Buffer.from('ffff', 'hex'), Buffer.alloc(60_000)])],
  ['send noise', 2_000, garbage(4_000)],
])('connections of one client that %s keep nobody from an answer', async (_, count, words) => {
  const before = vitalsOf(bed.victim);
  const watched = await under(bed, async () => {
    const all = await crowd(
      { port: bed.victim.dns, host: '127.0.0.1', localAddress: ATTACKER },
      count,
      (socket) => socket.write(words),
    );
    await untilItHolds(64 + SPARE, bed, before);
    all.end();
  });
  await expectUnharmed(bed, watched);
});

it('answers that are not fetched do not pile up', async () => {
  const questions = Buffer.concat(Array.from({ length: 2_000 }, () => framed(query(name))));
  const watched = await under(bed, async (served) => {
    const to = { port: bed.victim.dns, host: '127.0.0.1', localAddress: ATTACKER };
    const greet = (socket: { write(bytes: Buffer): unknown }) => {
      for (let i = 0; i < 10; i++) socket.write(questions);
    };
    const all = await crowd(to, 60, greet, false);
    await served();
    all.end();
  });
  await expectUnharmed(bed, watched);
});

it('an answer is at most four times as large as its question', async () => {
  const names = [name, 'shoal.internal', 'nobody.shoal.internal', 'hosts.shoal.internal'];
  const ask = (size?: number) =>
    shoot(target(), 2_000, (i) => query(names[i % names.length] ?? name, size), 1);
  const small = await ask();
  const large = await ask(65_535);
  expect(small.heardBytes / small.sentBytes).toBeLessThan(4);
  expect(large.heardBytes / large.sentBytes).toBeLessThan(4);
});
