// No acknowledged command is lost: agents are killed under load, a disk is full, a store is damaged.

import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { createRandom, randomBelow, randomFraction } from '../../../protocol/base/random.ts';
import { type Bed, type Host, ok, until } from '../../hosts/bed.ts';
import { containersOf } from '../../hosts/containers.ts';
import { problemsAt } from '../../hosts/findings.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { DAMAGES } from '../../unit/store-damages.ts';

const ready = available();
const COMMANDS = 100;
const WORKERS = 4;
const SEED = Number(process.env.SHOAL_TEST_SEED ?? 7);

const spec = (name: string, replicas: number): ServiceSpec => ({
  Name: name,
  Labels: {},
  Mode: { Replicated: { Replicas: replicas } },
  TaskTemplate: { ContainerSpec: { Image: 'shoal/busybox:test' } },
});

/** Services that exist before a store is damaged. */
const KEPT = `
services:
  none: { image: shoal/busybox:test, deploy: { replicas: 0 } }
  some: { image: shoal/busybox:test, deploy: { replicas: 3 } }
`;

/** Replicas of a service; null: it does not exist. */
type Wanted = number | null;
/**
 * The answer to a command. `done`: acknowledged. `refused`: an error. `unknown`: no answer, so it may have
 * happened or not.
 */
type Outcome = 'done' | 'refused' | 'unknown';
interface Told {
  wanted: Wanted;
  at: string;
  outcome: Outcome;
}

describe.skipIf(!ready.ok)('an acknowledged command', () => {
  let bed: Bed;
  const host = (index: number): Host => bed.host(index);

  beforeAll(async () => {
    bed = await scene.mesh('e2e-kept', 4);
  });

  beforeEach(() => restore(bed, { kept: KEPT }));

  afterAll(() => bed?.down());

  it(`outlives agents that are killed at any moment (seed ${SEED})`, async () => {
    const random = createRandom(SEED);
    const pick = <T>(list: readonly T[]): T | undefined => list[randomBelow(random, list.length)];
    /** commands by service, in the order of the answers */
    const told = new Map<string, Told[]>();
    const busy = new Set<string>();
    /** hosts whose agent is being killed and started again */
    const down = new Set<number>();
    let given = 0;
    let answered = 0;
    let over = false;

    const command = async (): Promise<void> => {
      const each = pick(bed.hosts().filter(({ index }) => !down.has(index)))!;
      const idle = [...told.keys()].filter((name) => !busy.has(name));
      const old = randomFraction(random) < 0.4 ? undefined : pick(idle);
      const wanted: Wanted =
        old !== undefined && randomFraction(random) < 0.3 ? null : randomBelow(random, 2);
      given += 1;
      const name = old ?? `s${given}`;
      busy.add(name);
      const outcome = await give(each, name, wanted, old === undefined);
      if (outcome === 'done') answered += 1;
      told.set(name, [...(told.get(name) ?? []), { wanted, at: each.name, outcome }]);
      busy.delete(name);
    };
    const worker = async (): Promise<void> => {
      while (given < COMMANDS) await command();
    };
    let kills = 0;
    /** Kills agents of random hosts. Two of these run, so that at times two agents are down at once. */
    const killer = async (): Promise<void> => {
      while (!over) {
        const { index } = pick(bed.hosts().filter((each) => !down.has(each.index)))!;
        down.add(index);
        await bed.stopAgent(index, 'SIGKILL');
        kills += 1;
        await bed.startAgent(index);
        down.delete(index);
      }
    };
    const killing = [killer(), killer()];
    await Promise.all(Array.from({ length: WORKERS }, worker));
    over = true;
    await Promise.all(killing);
    console.log(`${answered} of ${given} commands acknowledged, ${kills} agents killed meanwhile`);
    expect(answered).toBeGreaterThan(COMMANDS / 3);

    await scene.untilAllAlive(bed);
    await untilAgreed(bed);
    for (const each of bed.hosts()) {
      const view = new Map((await scene.servicesAt(each)).map(({ name, desired }) => [name, desired]));
      const all = [...told].map(([name, story]) => ({ name, is: view.get(name) ?? null, told: story }));
      expect(all.filter(({ is, told }) => !possibleAfter(told).includes(is))).toEqual([]);
    }
    await untilRunsAsListed(bed);
  });

  it('is never one that a full disk has refused, and commands work again when there is room', async () => {
    const small = host(2);
    await onSmallDisk(bed, small);
    const before = await untilAgreed(bed);
    const filler = join(small.dataDir, 'filler');
    onTestFinished(() => rmSync(filler, { force: true }));
    await bed.exec(small.index, ['sh', '-c', `dd if=/dev/zero of=${filler} bs=4k; true`]);
    // LevelDB may still have room in an existing file, which a few commands use up.
    const refused = await until('a command is refused', scene.HEAL_MS, async () => {
      const name = `full-${Math.round(performance.now())}`;
      const why = await refusal(small, name);
      if (why === null) before.push(name);
      return why === null ? undefined : { name, why };
    });
    expect(refused.why).toBe('READ_ONLY');
    const hasFault = async () => (await problemsAt(small)).includes('host-fault h2');
    await until('the host reports its fault', scene.HEAL_MS, hasFault);
    const others = scene.live(bed).filter(({ index }) => index !== small.index);
    for (const each of others) {
      expect((await scene.servicesAt(each)).map(({ name }) => name)).not.toContain(refused.name);
      expect(await refusal(each, 'beside')).toBeNull();
    }
    // An agent that starts now waits for room, and does not touch the store.
    await bed.stopAgent(small.index, 'SIGKILL');
    await expect(bed.startAgent(small.index)).rejects.toThrow(/no space left/i);
    await bed.exec(small.index, ['rm', filler]);
    await bed.startAgent(small.index);
    expect(readdirSync(small.dataDir).filter((name) => name.startsWith('store'))).toEqual(['store']);
    const works = await scene.timed(() =>
      until('the host works again', scene.HEAL_MS, async () => {
        const why = await refusal(small, 'again');
        return why === null && !(await hasFault());
      }),
    );
    scene.measured('room on the disk again: commands work after', works);
    expect((await untilAgreed(bed)).toSorted()).toEqual([...before, 'beside', 'again'].toSorted());
  });

  it('comes back from other hosts after a store is overwritten, and running tasks are not touched', async () => {
    const hurt = host(3);
    await untilRunsAsListed(bed);
    const names = await untilAgreed(bed);
    const containers = await runningIds(bed);
    await bed.stopAgent(hurt.index, 'SIGKILL');
    DAMAGES.overwritten(join(hurt.dataDir, 'store'));
    await bed.startAgent(hurt.index);
    await scene.untilAllAlive(bed);
    expect(await untilAgreed(bed)).toEqual(names);
    await untilRunsAsListed(bed);
    expect(await runningIds(bed)).toEqual(containers);
    expect(await refusal(hurt, 'afterwards')).toBeNull();
    await untilAgreed(bed);
  });
});

/**
 * Lists what a service may be now: the last acknowledged state, or that of any later command without an
 * answer.
 */
function possibleAfter(told: readonly Told[]): Wanted[] {
  const heeded = told.filter(({ outcome }) => outcome !== 'refused');
  const removals = heeded.filter(({ wanted }) => wanted === null);
  // A removal wins over later commands on hosts that have not heard of it (rule R3). That also applies to one
  // without an answer: its host may have stored it, and send it only after its next start.
  if (removals.some(({ outcome }) => outcome === 'done')) return [null];
  const last = heeded.findLastIndex(({ outcome }) => outcome === 'done');
  const wanted = heeded.slice(Math.max(last, 0)).map((one) => one.wanted);
  return last < 0 || removals.length > 0 ? [null, ...wanted] : wanted;
}

async function give(each: Host, name: string, wanted: Wanted, isNew: boolean): Promise<Outcome> {
  const api = scene.api(each);
  try {
    if (wanted === null) await api.call('DELETE /services/:service', { params: { service: name } });
    else if (isNew) await api.call('POST /deploy', { body: { services: [spec(name, wanted)] } });
    else
      await api.call('POST /services/:service/scale', {
        params: { service: name },
        body: { replicas: wanted },
      });
    return 'done';
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : '';
    return ['NOT_FOUND', 'NOT_A_MEMBER', 'READ_ONLY'].includes(String(code)) ? 'refused' : 'unknown';
  }
}

/** Deploys a service without tasks. Returns the code of the error, or null when it was acknowledged. */
async function refusal(each: Host, name: string): Promise<string | null> {
  const deployed = scene.api(each).call('POST /deploy', { body: { services: [spec(name, 0)] } });
  return deployed.then(
    () => null,
    (error) => String(error.code),
  );
}

/** Moves the agent's data to a small file system of its own. */
async function onSmallDisk(bed: Bed, { index, dataDir }: Host): Promise<void> {
  await bed.stopAgent(index);
  const move = `cp -a ${dataDir} /run/kept && mount -t tmpfs -o size=4m tmpfs ${dataDir} && cp -a /run/kept/. ${dataDir}`;
  ok(await bed.exec(index, ['sh', '-c', move]));
  await bed.startAgent(index);
  await scene.untilAllAlive(bed);
}

/** Waits until all live hosts list the same services with the same versions, and returns their names. */
async function untilAgreed(bed: Bed): Promise<string[]> {
  return until('all hosts list the same services', scene.HEAL_MS, async () => {
    const views = await Promise.all(scene.live(bed).map(scene.servicesAt));
    const texts = views.map((view) =>
      JSON.stringify(view.map(({ name, desired, version }) => [name, desired, version])),
    );
    return new Set(texts).size === 1 ? views[0]?.map(({ name }) => name) : undefined;
  });
}

const runningIds = async (bed: Bed): Promise<string[]> =>
  (await containersOf(bed)).flatMap(({ id, running }) => (running ? [id] : [])).toSorted();

/**
 * Waits until each service has as many running containers as it should. The error names those that have not.
 */
async function untilRunsAsListed(bed: Bed): Promise<void> {
  const services = await scene.servicesAt(scene.live(bed)[0]!);
  const wanted = new Map(services.map(({ name, desired }) => [name, desired]));
  let wrong: string[] = [];
  await until('containers are what is listed', scene.HEAL_MS, async () => {
    const found = (await containersOf(bed)).filter((one) => one.running && one.task !== '');
    const at = Map.groupBy(found, (one) => one.labels['shoal.service'] ?? '');
    wrong = [...new Set([...wanted.keys(), ...at.keys()])]
      .filter((name) => (at.get(name)?.length ?? 0) !== (wanted.get(name) ?? 0))
      .map((name) => `${name}: ${wanted.get(name) ?? 0} wanted, on ${at.get(name)?.map(({ host }) => host)}`);
    return wrong.length === 0;
  }).catch(() => expect(wrong).toEqual([]));
}
