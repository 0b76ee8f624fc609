// Past usage on real Docker: known work, memory and traffic show in the figures, and outlive the agent and
// its host.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connectDocker } from '../../../agent/drivers/engine/docker/connection.ts';
import { dockerCounters } from '../../../agent/drivers/engine/docker/counters.ts';
import { localDockerTarget } from '../../../agent/drivers/engine/engine.ts';
import { summaryOf } from '../../../cli/base/words/history.ts';
import type { UsageHistoryInfo } from '../../../protocol/base/contract/history.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { BUSYBOX_IMAGE, WEB_IMAGE } from '../../hosts/images.ts';
import { api, deploy, HEAL_MS, mesh, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: past usage on real hosts, because ${ready.why}`);

const MIB = 2 ** 20;
const on = (host: number): string => `deploy: {placement: {constraints: ["node.hostname==h${host}"]}}`;
const STACK = `services:
  web: {image: "${WEB_IMAGE}", ${on(1)}}
  work: {image: "${BUSYBOX_IMAGE}", ${on(2)}}
  idle: {image: "${BUSYBOX_IMAGE}", deploy: {replicas: 2}, network_mode: host}
`;
/** Holds 32 MiB, downloads 20 MiB, hashes 300 MiB, and prints the CPU time of all that. */
const WORK = `dd if=/dev/zero of=/dev/shm/held bs=1M count=32 && wget -qO /dev/null http://web/blob &&
  dd if=/dev/zero bs=1M count=300 | md5sum >/dev/null && times`;

let bed: Bed;
const past = async (query: { service?: string; host?: string }): Promise<UsageHistoryInfo> =>
  (await api(bed.host(1)).call('GET /history', { query })).data;
const usageOf = async (service: string) => (await past({ service: `load_${service}` })).services[0]?.usage;
/** Turns rates per second into the amount of the whole hour. */
const total = (rates: (number | null)[] = []): number => (summaryOf(rates)?.sum ?? 0) * 15;

async function inTask(service: string, script: string): Promise<string> {
  const [task] = await running(bed, `load_${service}`);
  return ok(await bed.docker(task!.host, 'exec', task!.id, 'sh', '-c', script));
}

/** Waits until the step of this moment can be read. */
async function untilKept(): Promise<void> {
  const now = Date.now();
  await until('the present step is kept', HEAL_MS, async () => {
    const { fromMs, stepMs, services } = await past({ service: 'load_work' });
    return (
      fromMs + stepMs * ((services[0]?.usage.cpuMille.findLastIndex((one) => one !== null) ?? -1) + 1) >
      now + 1_000
    );
  });
}

describe.skipIf(!ready.ok)('past usage', () => {
  let cpuMs = 0;
  beforeAll(async () => {
    bed = await mesh('history', 2);
    await deploy(bed, 1, 'load', STACK);
    await inTask('web', 'dd if=/dev/zero of=/www/blob bs=1M count=20');
    await untilKept();
    const times = (await inTask('work', WORK)).matchAll(/(\d+)m([\d.]+)s/g);
    for (const [, minutes, seconds] of times) cpuMs += (Number(minutes) * 60 + Number(seconds)) * 1_000;
    await untilKept();
  });
  afterAll(() => bed?.down());

  async function expectWork(): Promise<void> {
    const [work, web] = [await usageOf('work'), await usageOf('web')];
    const figures = {
      cpu: total(work?.cpuMille) / cpuMs,
      memory: (summaryOf(work?.memoryBytes ?? [])?.peak ?? 0) / (32 * MIB),
      received: total(work?.receivedBytesPerSecond) / (20 * MIB),
      sent: total(web?.sentBytesPerSecond) / (20 * MIB),
      host: total((await past({ host: 'h2' })).hosts[0]?.usage.receivedBytesPerSecond) / (20 * MIB),
    };
    console.log(`measured: kept figures divided by the known load ${JSON.stringify(figures)}`);
    for (const [name, share] of Object.entries(figures)) {
      expect(share, name).toBeGreaterThan(0.85);
      expect(share, name).toBeLessThan(1.35);
    }
  }

  it('shows known work, memory and traffic, read from cgroups', async () => {
    await expectWork();
    expect(summaryOf((await usageOf('idle'))!.sentBytesPerSecond)).toBeNull();
    expect(statSync(join(bed.host(2).dataDir, 'usage.bin')).size).toBeLessThan(8_000_000);
  });

  it("reads the same from Docker's stats where the cgroups are out of sight", async () => {
    // This process is outside the host's pid namespace, like an agent in a container.
    const connection = connectDocker(localDockerTarget(`unix://${bed.host(2).dockerSocket}`)!);
    const lines: string[] = [];
    const [task] = await running(bed, 'load_work');
    const id = ok(await bed.docker(2, 'inspect', '-f', '{{.Id}}', task!.id)).trim();
    const counters = (await dockerCounters(connection, (line) => lines.push(line))([{ id, name: '' }])).get(
      id,
    );
    connection.close();
    expect(lines, 'it tells once that it falls back').toHaveLength(1);
    expect(counters?.cpuMs).toBeGreaterThan(cpuMs * 0.9);
    expect(counters?.memoryBytes).toBeGreaterThan(32 * MIB);
    expect(counters?.receivedBytes).toBeGreaterThan(20 * MIB);
  });

  it('keeps the figures when the agent and the container restart, and counts the restart', async () => {
    await bed.stopAgent(2, 'SIGKILL');
    await bed.startAgent(2);
    await untilAllAlive(bed);
    await untilKept();
    const [task] = await running(bed, 'load_work');
    ok(await bed.docker(2, 'kill', task!.id));
    await until(
      'the restart is kept',
      HEAL_MS,
      async () => summaryOf((await usageOf('work'))!.restarts)?.sum === 1,
    );
    await untilKept();
    await expectWork();
    expect((await usageOf('work'))?.memoryBytes.findLast((one) => one !== null)).toBeLessThan(16 * MIB);
  });

  it('names a dead host, and shows what another host saw of it', async () => {
    await bed.kill(2);
    const { hosts, silent } = await past({ host: 'h2' });
    expect(silent.map(({ host }) => host)).toEqual(['h2']);
    expect(hosts).toMatchObject([{ host: 'h2', seenBy: 'h1' }]);
    expect(summaryOf(hosts[0]!.usage.memoryBytes)?.mean).toBeGreaterThan(0);
  });
});
