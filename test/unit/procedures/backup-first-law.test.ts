/**
 * The law of backups before releases, with real agents on a fake restic (rules G14, G15). `SHOAL_SEQUENCES`
 * chooses the seeds.
 */
import { expect, it } from 'vitest';
import type { ServiceDetail } from '../../../protocol/base/contract/services.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { boot, startAgent } from '../../../sim/machine/host.ts';
import { heal, split } from '../../../sim/mesh/mesh.ts';
import { carryOut, type Order } from './ask.ts';
import { from } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { readFiles } from './fakes/files.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Bed, kill, type Machine, play, pullPlug } from './mesh.ts';
import {
  DEPLOYER,
  deployOf,
  type ReleasingMesh,
  releasingMesh,
  restoreTimeIn,
  type Sent,
  send,
  updateOf,
} from './releasing.ts';
import { seedsOr } from './sequences/seeds.ts';

fakeMachine();

const SETTINGS = { schedule: '* * * * *', keep: { last: 2 }, beforeRelease: true };
const ROUNDS = 4;

/** Each begins a fault, and returns its repair. */
const FAULTS: Record<string, (bed: Bed, victim: Machine) => () => void> = {
  none: () => () => undefined,
  repository({ repository }) {
    repository.isReadOnly = true;
    return () => Object.assign(repository, { isReadOnly: false });
  },
  crash(bed, victim) {
    kill(bed, victim);
    return () => startAgent(victim.host);
  },
  power(bed, victim) {
    pullPlug(bed, victim);
    return () => boot(victim.host);
  },
  partition({ mesh }, { host }) {
    split(
      mesh,
      [host],
      mesh.hosts.filter((other) => other !== host),
    );
    return () => heal(mesh);
  },
};

interface Release {
  name: string;
  sent: Sent;
  sentAt: number;
}

/** Returns the releases that some host has stored, also those that still wait. */
const storedReleases = ({ mesh }: Bed): string =>
  JSON.stringify(
    mesh.hosts.map(({ agent }) => agent?.loop.read(({ services }) => [...services.values()])),
    (_, value) => (value instanceof Map ? [...value] : value),
  );

/** Runs the printed command, and compares what the disk and the services have then with what was written. */
async function expectWayBack(mesh: ReleasingMesh, { name, sent, sentAt }: Release): Promise<void> {
  const atMs = restoreTimeIn(sent.said);
  expect(atMs, `${name} was accepted without a way back: ${sent.said}`).toBeDefined();
  expect(atMs).toBeGreaterThan(sentAt - 330_000);
  await mesh.restore('crm', { atMs, overwrite: true });
  const words = readFiles(folderOf(mesh.homeOf('crm_db').docker, 'crm_db'))['a']!.split(' ');
  const lost = mesh.written.filter(({ word, at }) => at < atMs! && !words.includes(word));
  expect(lost, `the backup before ${name}`).toEqual([]);
  expect(words).not.toContain(`migrated-${name}`);
  for (const service of ['crm_app', 'crm_migrate']) {
    const order: Order = { route: 'GET /services/:service', params: { service } };
    const { image } = await carryOut<ServiceDetail>(mesh.bed, mesh.bed.machines.get('h1')!, order);
    expect(image).not.toBe(`app:${name}`);
  }
}

it.each(seedsOr('1-5'))(
  'each accepted release has a way back, and a refused one changes nothing: seed %i',
  async (seed) => {
    const random = createRandom(seed);
    const pick = <T>(all: readonly T[]): T => all[randomBelow(random, all.length)]!;
    const mesh = await releasingMesh(3, seed);
    const { bed } = mesh;
    const own = pick([SETTINGS, undefined]);
    if (!own) await mesh.order('POST /backups', { repository: from, ...SETTINGS });
    expect(await mesh.release(deployOf('v0', own))).toMatchObject({ end: 'done', backups: 0 });

    const releases: Release[] = [];
    const scheduled = new Set<string>();
    const manifests = () => bed.repository.snapshots!.filter(({ paths }) => paths[0]!.endsWith('.json'));
    const ofSchedule = () =>
      manifests().filter(({ hostname, tags }) => hostname === 'crm' && !tags.includes('before-release'));
    bed.onStep = () => {
      for (const { id } of ofSchedule()) scheduled.add(id);
    };
    function begin(): Release {
      const name = `${pick(['v', 'v', 'bad'])}${releases.length + 1}`;
      const image = `app:${name}`;
      const order = pick([deployOf(name, own), deployOf(name, own), updateOf('crm_app', { image })]);
      const machine = pick([...bed.machines.values()].filter(({ life }) => !life.isDead));
      const sent = send(machine, { ...order, user: pick([DEPLOYER, undefined]) });
      releases.push({ name, sent, sentAt: mesh.now() });
      return releases.at(-1)!;
    }

    for (let round = 0; round < ROUNDS; round++) {
      // The last round has no fault, so that a mesh that refuses everything breaks the law.
      const isLast = round === ROUNDS - 1;
      const fault = FAULTS[isLast ? 'none' : pick(Object.keys(FAULTS))]!;
      const strike = () => fault(bed, pick([mesh.homeOf('crm_db'), pick([...bed.machines.values()])]));
      let repair = pick([true, false]) ? strike() : undefined;
      const begun = Array.from({ length: pick([1, 2]) }, begin);
      await play(bed, randomBelow(random, 2_500));
      repair ??= strike();
      await play(bed, 300_000, () => begun.every(({ sent }) => sent.end));
      for (const { name, sent } of begun) {
        expect(sent.end, name).not.toBeNull();
        if (sent.end === 'failed') expect(storedReleases(bed), sent.said).not.toContain(`"app:${name}"`);
      }
      if (isLast) expect(begun.map(({ sent }) => sent.end)).toContain('done');
      repair();
      await play(bed, 40_000);
    }

    await play(bed, 120_000, () => scheduled.size > SETTINGS.keep.last);
    await play(bed, 10_000);
    const newest = [...scheduled].slice(-SETTINGS.keep.last);
    expect(ofSchedule().map(({ id }) => id)).toEqual(expect.arrayContaining(newest));
    // Later writes follow a restore, so the newest release comes first.
    for (const release of releases.toReversed())
      if (release.sent.end === 'done') await expectWayBack(mesh, release);
  },
  240_000,
);
