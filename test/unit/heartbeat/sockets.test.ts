import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import type { Worker } from 'node:worker_threads';
import { afterEach, expect, it } from 'vitest';
import {
  type HeartbeatThread,
  spawnHeartbeatWorker,
  startHeartbeatThread,
} from '../../../agent/drivers/heartbeat/index.ts';
import type {
  HeartbeatDigest,
  HeartbeatPeer,
  HeartbeatReport,
} from '../../../protocol/membership/heartbeat/types.ts';
import { idOf } from './world.ts';

interface Node {
  heartbeat: HeartbeatThread;
  worker: Worker | undefined;
  reports: HeartbeatReport[];
  warnings: string[];
  dh: Uint8Array;
}

const open: HeartbeatThread[] = [];
afterEach(async () => {
  await Promise.all(open.splice(0).map((heartbeat) => heartbeat.close()));
});

async function startNode(i: number, port = 0): Promise<Node> {
  const { publicKey, privateKey } = generateKeyPairSync('x25519');
  const raw = (key: KeyObject, field: 'x' | 'd'): Uint8Array =>
    Uint8Array.from(Buffer.from(key.export({ format: 'jwk' })[field] ?? '', 'base64url'));
  const reports: HeartbeatReport[] = [];
  const warnings: string[] = [];
  let worker: Worker | undefined;
  const heartbeat = await startHeartbeatThread({
    listen: { address: '127.0.0.1', port },
    identity: { mesh: 'mesh', self: idOf(i), epoch: 1, starts: 1 },
    dhPrivateKey: raw(privateKey, 'd'),
    tunables: { heartbeatMs: 200, silenceFloorMs: 900, silenceCeilingMs: 2_000 },
    report: (report) => reports.push(report),
    warn: (line) => warnings.push(line),
    spawn: (start) => {
      worker = spawnHeartbeatWorker(start);
      return worker;
    },
  });
  open.push(heartbeat);
  return {
    heartbeat,
    get worker() {
      return worker;
    },
    reports,
    warnings,
    dh: raw(publicKey, 'x'),
  };
}

function feed(to: Node, about: Node, i: number, digest: HeartbeatDigest = [1, 2]): void {
  const { port } = about.heartbeat;
  const peer: HeartbeatPeer = {
    host: idOf(i),
    address: '127.0.0.1',
    port,
    dh: about.dh,
    beat: true,
    watch: true,
    feel: false,
    isEncrypted: i === 0,
  };
  const load = { cpuMille: 1, memoryMille: 2, containers: 3 };
  to.heartbeat.feed({ peers: [peer], digest, incarnation: 3, load });
}

const heardIn = ({ reports }: Node) => reports.filter((report) => report.report === 'heard');

it('two heartbeat threads hear each other, are replaced when they die, and report stalls and silence', async () => {
  const a = await startNode(0);
  const b = await startNode(1);
  const fedAt = performance.now();
  feed(a, b, 1);
  feed(b, a, 0);
  await expect.poll(() => heardIn(a).length > 1 && heardIn(b).length > 1).toBe(true);
  expect(heardIn(a)[0]).toMatchObject({
    host: idOf(1),
    address: '127.0.0.1',
    port: b.heartbeat.port,
    digest: [1, 2],
    load: { cpuMille: 1, memoryMille: 2, containers: 3 },
  });
  // The threads use the clock of the main thread.
  expect(heardIn(a)[0]?.at).toBeGreaterThan(fedAt - 1);
  expect(heardIn(a)[0]?.at).toBeLessThan(performance.now());
  await expect.poll(() => heardIn(a).at(-1)?.rttMs).toBeLessThan(200);

  feed(b, a, 0, [2 ** 32 - 1, 5]);
  await expect.poll(() => heardIn(a).at(-1)?.digest).toEqual([2 ** 32 - 1, 5]);

  const { port } = a.heartbeat;
  await a.worker?.terminate();
  const heardBefore = heardIn(b).length;
  const rejected = b.heartbeat.counters().replayed;
  await expect.poll(() => heardIn(b).length > heardBefore + 1).toBe(true);
  expect(a.heartbeat.port).toBe(port);
  expect(a.warnings).toHaveLength(1);
  expect(b.heartbeat.counters().replayed).toBe(rejected);

  const turns = heardIn(b).length;
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_200);
  const ages = () =>
    heardIn(b)
      .slice(turns)
      .map((heard) => heard.mainAgeMs);
  await expect.poll(() => Math.max(...ages())).toBeGreaterThan(500);

  await a.heartbeat.close();
  await expect.poll(() => b.reports.some((report) => report.report === 'silent')).toBe(true);
});

it('an error names a port that is taken', async () => {
  const { heartbeat } = await startNode(2);
  await expect(startNode(3, heartbeat.port)).rejects.toThrow(
    `heartbeats cannot listen on UDP 127.0.0.1:${heartbeat.port} (EADDRINUSE)`,
  );
});
