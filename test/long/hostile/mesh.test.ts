/**
 * The mesh's port: strangers that are silent or send nonsense at any stage, and members that break the rules.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, Libp2p } from '@libp2p/interface';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadIdentity } from '../../../agent/base/keys/keys.ts';
import { HANDSHAKE_PROTOCOL } from '../../../agent/drivers/mesh/handshake.ts';
import { CALL_PROTOCOL } from '../../../agent/drivers/mesh/mesh.ts';
import { UNICAST_PROTOCOL } from '../../../agent/drivers/mesh/outbox.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { encodeMessage } from '../../../protocol/gossip/validate.ts';
import {
  type Bed,
  endAll,
  expectUnharmed,
  GROWTH_MB,
  startBed,
  under,
  untilItHolds,
  vitalsOf,
} from '../../hostile/bed.ts';
import { ATTACKER, crowd } from '../../hostile/crowd.ts';
import { garbage, mutated } from '../../hostile/noise.ts';
import { dialled } from '../../mesh/nodes.ts';
import { type HostileMember, joinHostile } from './member.ts';
import { connectTo, createStranger, sendRaw } from './strangers.ts';

let bed: Bed;
let mesh = '';
const strangers: Libp2p[] = [];
let member: HostileMember | undefined;

beforeAll(async () => {
  bed = await startBed('mesh');
  mesh = loadIdentity(join(bed.victim.host.dir, 'data')).mesh;
});
afterAll(async () => {
  await member?.close();
  await Promise.all(strangers.map((node) => node.stop()));
  await endAll();
});

/** An agent under attack on a busy machine takes long. */
const SOON_MS = 180_000;
const withTimeout = () => ({ signal: AbortSignal.timeout(SOON_MS) });
const HELLO = Buffer.from('\u0013/multistream/1.0.0\n\u0007/noise\n', 'latin1');

it.each([
  ['send nothing', 5_000, () => Buffer.alloc(0)],
  ['begin a handshake and stop', 1_000, () => HELLO],
  ['send a broken handshake', 1_000, () => Buffer.concat([HELLO, garbage(300)])],
  ['send a line that does not end', 300, () => Buffer.alloc(256 * 1024, 0xff)],
])('connections that %s keep no host from its neighbours', async (_, count, words) => {
  const before = vitalsOf(bed.victim);
  const watched = await under(bed, async () => {
    const to = { port: bed.victim.host.port, host: '127.0.0.1', localAddress: ATTACKER };
    const all = await crowd(to, count, (socket) => socket.write(words()));
    await untilItHolds(1_000, bed, before);
    all.end();
  });
  // libp2p leaves some kB of garbage for each of the 5,000 connections that it refuses.
  await expectUnharmed(bed, watched, 2 * GROWTH_MB);
});

const withStranger = async (run: (connection: Connection) => Promise<unknown>): Promise<void> => {
  const node = await createStranger(mesh);
  strangers.push(node);
  const connection = await connectTo(node, bed.victim.host.port);
  // Being cut off in the middle is what these tests are about.
  await run(connection).catch(() => undefined);
};

it('broken frames after the handshake end only their own connection', async () => {
  const watched = await under(bed, async () => {
    for (let i = 0; i < 8; i++) {
      await withStranger(async (connection) => {
        for (let j = 0; j < 20; j++) sendRaw(connection, garbage(500));
        for (let j = 0; j < 20; j++)
          sendRaw(connection, mutated(Buffer.from('000000010000000100000000', 'hex')));
      });
    }
  });
  await expectUnharmed(bed, watched);
});

it('streams before the certificate take little memory', async () => {
  const piece = new Uint8Array(60_000);
  const watched = await under(bed, async () => {
    const attempts = Array.from({ length: 6 }, () =>
      withStranger(async (connection) => {
        for (let j = 0; j < 60; j++) {
          const protocol = [UNICAST_PROTOCOL, CALL_PROTOCOL][j % 2] ?? CALL_PROTOCOL;
          const stream = await connection.newStream([protocol], withTimeout());
          for (let k = 0; k < 4; k++) stream.send(piece);
        }
      }),
    );
    await Promise.all(attempts);
  });
  await expectUnharmed(bed, watched);
});

it('greetings without end or sense are refused', async () => {
  const watched = await under(bed, async () => {
    for (let i = 0; i < 10; i++) {
      await withStranger(async (connection) => {
        const stream = await connection.newStream([HANDSHAKE_PROTOCOL], withTimeout());
        const note = mutated(encode({ chain: garbage(2_000), step: 'use' }));
        stream.send(Buffer.concat([Buffer.from([0, 0, note.length >> 8, note.length & 0xff]), note]));
        stream.send(Buffer.from('7fffffff', 'hex'));
        for (let k = 0; k < 100; k++) stream.send(garbage(2_000));
      });
    }
  });
  await expectUnharmed(bed, watched);
});

/** Runs a test with a new member, since one that floods is refused for a while. */
async function asMember(run: (hostile: HostileMember) => Promise<unknown>): Promise<void> {
  await member?.close();
  member = await joinHostile(bed.victim);
  await run(member);
}

const claim = {
  ...{ run: 2, ran: true, finished: false, term: 0, score: 0, boot: 'b', engineStart: '', memoryBytes: 0 },
  ...{
    nanoCpus: 0,
    image: 'x',
    container: 'x',
    containerId: 'x',
    address: null,
    ports: [],
    since: 0,
    note: '',
  },
};

it('a member that sends broken messages delays nobody', async () => {
  const watched = await under(bed, (served) =>
    asMember(async ({ mesh: links, target, sign, certificate }) => {
      const whole = encodeMessage({
        type: 'rows',
        how: 'repair',
        rows: [certificate(), sign({ kind: 'claim', id: 'a.1', group: 'g' }, claim)],
      });
      for (let i = 0; i < 5_000; i++) links.send(target, i % 2 === 0 ? garbage(400) : mutated(whole));
      links.send(target, Buffer.alloc(1_000_000, 0x91));
      links.send(target, Buffer.concat([Buffer.from('ddffffffff', 'hex'), Buffer.alloc(900_000, 0xc0)]));
      await served();
    }),
  );
  await expectUnharmed(bed, watched);
});

it('a member that floods valid rows, questions and calls delays nobody', async () => {
  const watched = await under(bed, (served) =>
    asMember(async ({ mesh: links, target, sign, certificate }) => {
      links.send(target, encodeMessage({ type: 'rows', how: 'repair', rows: [certificate()] }));
      const buckets = new Uint32Array(512).fill(1);
      const calls = Array.from({ length: 200 }, () => links.call(target, AbortSignal.timeout(5_000)));
      for (const call of calls)
        call.then((stream) => stream.write(new Uint8Array(60_000))).catch(() => undefined);
      for (let i = 0; i < 40; i++) {
        const rows = Array.from({ length: 100 }, (_, j) =>
          sign({ kind: 'claim', id: `no${i}.${j}`, group: 'g' }, claim),
        );
        links.send(target, encodeMessage({ type: 'rows', how: 'repair', rows }));
        for (let j = 0; j < 100; j++) links.send(target, encodeMessage({ type: 'buckets', buckets }));
        await sleep(10);
      }
      await served();
    }),
  );
  await expectUnharmed(bed, watched);
});

it('a member that floods without end loses its connection', async () => {
  const { signing } = loadIdentity(join(bed.victim.host.dir, 'data'));
  const watched = await under(bed, () =>
    asMember(async ({ mesh: links, target, down }) => {
      const { port } = bed.victim.host;
      links.setLinks([{ host: target, publicKey: signing.publicKey, address: '127.0.0.1', port }]);
      const endsAt = performance.now() + SOON_MS;
      let answer = '';
      for (let i = 0; !answer.includes('too many messages') && performance.now() < endsAt; i++) {
        for (let j = 0; j < 100; j++) links.broadcast(encode([i, j]));
        await sleep(10);
        // A busy machine may lose the link for another reason: then the flood goes on.
        if (down.length > 0) answer = await dialled(links, port);
      }
      expect(down).toContain(target);
      expect(answer).toContain('too many messages');
    }),
  );
  await expectUnharmed(bed, watched);
});
