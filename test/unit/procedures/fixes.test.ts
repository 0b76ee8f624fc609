/**
 * The law of rule U16. If a lost host returns, waiting loses no write. If it does not and a copy exists, an
 * operator who only pastes the first command of `shoal status` has the stack serving within three commands,
 * and so also after a failed release.
 */
import { readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { ProblemKind } from '../../../protocol/base/contract/problems.ts';
import { MANUAL_FIXES } from '../../../protocol/base/formats/cures.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { createRandom, hash32 } from '../../../protocol/base/random.ts';
import { boot } from '../../../sim/machine/host.ts';
import { heal, split } from '../../../sim/mesh/mesh.ts';
import { pick } from '../../../sim/run/event.ts';
import type { Order } from './ask.ts';
import { crm, from, newMesh, service } from './crm.ts';
import { ACTIONS, FAILURES, failToDeploy, type Release, specsOf } from './failed-release.ts';
import { endContainer, folderOf, runningOn } from './fakes/engine.ts';
import { fakeFileTimes, writeDatedFiles } from './fakes/file-times.ts';
import { enter } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Machine, play, pullPlug } from './mesh.ts';
import { kindsRun, operatorAt } from './operator.ts';
import { copiesOf, STEPS, sceneOf, seeds, writesIn } from './pasts.ts';
import { rejoin, removeHost } from './removal.ts';
import { wallOf } from './sequences/oracle.ts';
import { spansIn } from './sequences/reading.ts';

fakeMachine();
fakeFileTimes();

/** The kinds with fixes of which this law has never pasted one. Take kinds off this list, and add none. */
const NEVER_RUN: ProblemKind[] = [
  'host-failed',
  'host-silent',
  'host-too-old',
  'disk-full',
  'behind-nat',
  'tasks-missing',
  'unhealthy',
  'not-listening',
  'outdated-files',
  'slow-crashes',
  'path-fails',
  'server-error',
  'job-failed',
];

const runsOn = (machines: readonly Machine[]): string[] =>
  machines.flatMap(({ docker }) => runningOn(docker).map(({ labels }) => labels['run'] ?? '')).sort();

describe('after the loss of the host with the data', () => {
  const FATES = ['returns', 'stays away', 'stays away', 'is removed', 'gets a new disk'] as const;

  it.each(seeds(15))('waiting or the first command brings the newest data (seed %i)', async (seed) => {
    const scene = await sceneOf(hash32(`fixes ${seed}`));
    const { bed, pick, volumes, rejected, times } = scene;
    const story = [`${volumes} on ${scene.live().length} hosts, standby: ${scene.hasStandby}`];
    for (let left = pick([0, 1, 2, 3]); left > 0; left--) {
      const step = pick(['move', 'move', 'backUp', 'backUp', 'failOver', 'restore'] as const);
      await STEPS[step](scene);
      story.push(`${step}, on ${scene.home()!.host.name}`);
      scene.write(scene.home()!);
    }
    const [lost, others] = [scene.home()!, scene.others()];
    const [isCutOff, fate] = [pick([true, false, false]), FATES[seed % FATES.length]];
    const lostAt = wallOf(bed);
    story.push(`${lost.host.name} is ${isCutOff ? 'cut off' : 'dead'}, and ${fate}`);
    if (isCutOff)
      split(
        bed.mesh,
        [lost.host],
        others.map(({ host }) => host),
      );
    else pullPlug(bed, lost);
    await play(bed, 60_000);
    if (isCutOff) scene.write(lost);
    const writesOn = ({ docker }: Machine): number[][] =>
      volumes.map((volume) => writesIn(volume, readdirSync(folderOf(docker, volume))));
    const before = writesOn(lost);
    const operator = operatorAt(bed, others[0]!, story);
    expect(operator.screen()).toMatch(new RegExp(`^ +fix: +bring ${lost.host.name} back`, 'm'));
    expect(operator.screen()).not.toContain('anywhere else yet');

    if (fate === 'returns') {
      if (isCutOff) heal(bed.mesh);
      else boot(lost.host);
      await play(bed, 30_000);
      expect(writesOn(scene.home()!), operator.told()).toEqual(
        before.map((all) => expect.arrayContaining(all)),
      );
      return;
    }
    if (fate !== 'stays away') {
      await removeHost(bed, others[0]!, lost);
      if (fate === 'gets a new disk') others.push(await rejoin(bed, others[0]!, lost, false));
      expect(operator.screen()).toContain('waiting is useless');
      expect(operator.screen()).not.toMatch(/^ +fix: +(bring|shoal volume forget)/m);
    }
    await operator.expectWhyAgrees('crm_db');
    const isWanted = (writes: number[]): boolean => !writes.some((one) => rejected.has(one));
    const reachable = { ...scene, live: () => others };
    const newest = volumes.map((volume) =>
      Math.max(0, ...copiesOf(reachable, volume).filter(isWanted).flat()),
    );
    expect(operator.screen()).not.toMatch(/shoal .*(HOST|FILE)/);
    if (!bed.repository.snapshots?.length) expect(operator.screen()).not.toMatch(/shoal (volume )?restore/);
    if (newest.includes(0)) return expect(operator.screen(), operator.told()).toContain('no usable copy');

    const lastWrite = times.size;
    const announced = await operator.pasteUntil(() => runsOn(others).length > 0, pick([true, false]));
    const after = writesOn(others.find((one) => runsOn([one]).length > 0)!);
    const got = after.map((writes) => Math.max(...writes.filter((one) => one <= lastWrite)));
    expect(got, operator.told()).toEqual(newest);
    const spans = spansIn(announced, lostAt, wallOf(bed));
    const missing = before.flatMap((writes, at) => writes.filter((one) => !after[at]?.includes(one)));
    const unannounced = missing.filter((one) => !spans.some(([since]) => since <= times.get(one)!));
    expect(unannounced, operator.told()).toEqual([]);

    if (fate === 'stays away' && missing.length > 0) expect(operator.screen()).not.toContain('lose nothing');

    // The fixes of what is left lead to an end too.
    await operator.pasteUntil(() => operator.firstCommand() === undefined);
  });

  it('each stack gets its fix, and waiting is named once', async () => {
    const mesh = await newMesh(2);
    const [home, other] = [...mesh.bed.machines.values()] as [Machine, Machine];
    await mesh.order('POST /backups', { repository: from });
    const Placement = { Constraints: [`node.hostname==${home.host.name}`] };
    for (const stack of ['blog', 'crm']) {
      for (const task of [{ Placement }, {}])
        await mesh.deploy(stack, [service(`${stack}_db`, 'v1', [`${stack}_db`], task)]);
      await mesh.backUp(stack);
    }
    pullPlug(mesh.bed, home);
    await play(mesh.bed, 60_000);
    const operator = operatorAt(mesh.bed, other, []);
    const fixes = operator.screen().match(/(?<=^ +)(fix|or|and): +(bring|shoal recover \w+)/gm);
    expect(fixes?.join()).toMatch(/^fix: +bring,or: +shoal recover \w+,and: +shoal recover \w+$/);
    await operator.pasteUntil(() => runsOn([other]).length === 2);
  });

  it.each([true, false])(
    'a stack without a backup gets no restore (repository: %s)',
    async (hasRepository) => {
      const mesh = await newMesh(2);
      if (hasRepository) await mesh.order('POST /backups', { repository: from });
      await mesh.deploy('crm', [service('crm_db', 'v1', ['crm_db'])]);
      const home = mesh.homeOf('crm_db');
      pullPlug(mesh.bed, home);
      await play(mesh.bed, 60_000);
      const other = [...mesh.bed.machines.values()].find((one) => one !== home)!;
      expect(operatorAt(mesh.bed, other, []).screen()).not.toMatch(/shoal (recover|(volume )?restore)/);
    },
  );

  it.each(['is removed', 'is dead'])(
    'forget does as announced if the host of an older copy %s',
    async (fate) => {
      const mesh = await newMesh(3);
      const params = { volume: 'crm_db' };
      await mesh.deploy('crm', [service('crm_db', 'v1', ['crm_db'])]);
      const old = mesh.homeOf('crm_db');
      const [home, third] = [...mesh.bed.machines.values()].filter((one) => one !== old) as [
        Machine,
        Machine,
      ];
      await mesh.order('POST /volumes/:volume/move', { to: home.host.name }, params);
      for (const machine of [old, home]) pullPlug(mesh.bed, machine);
      await play(mesh.bed, 60_000);
      if (fate === 'is removed') await removeHost(mesh.bed, third, old);
      const [, host, effect] = /forget crm_db --host (\w+)` (.*)/.exec(
        operatorAt(mesh.bed, third, []).screen(),
      )!;
      await mesh.order('POST /volumes/:volume/forget', { host }, params);
      expect(effect).toContain(fate === 'is removed' ? 'start empty' : `the older copy on ${old.host.name}`);
      expect(mesh.running()).toEqual(fate === 'is removed' ? ['crm_db v1'] : []);
    },
  );

  it.each([true, false])(
    'a host that joins again with its disk loses nothing (needs a label: %s)',
    async (needsLabel) => {
      const mesh = await newMesh(2);
      const [other, home] = [...mesh.bed.machines.values()] as [Machine, Machine];
      const label = (host: string) =>
        mesh.order('POST /hosts/:host/labels', { set: { disk: 'ssd' } }, { host });
      const Placement = {
        Constraints: [needsLabel ? 'node.labels.disk==ssd' : `node.hostname==${home.host.name}`],
      };
      await label(home.host.name);
      await mesh.deploy('crm', [service('crm_db', 'v1', ['crm_db'], { Placement })]);
      pullPlug(mesh.bed, home);
      await removeHost(mesh.bed, other, home);
      const again = await rejoin(mesh.bed, other, home, true);
      const operator = operatorAt(mesh.bed, other, []);
      if (needsLabel) {
        expect(operator.firstCommand(), operator.told()).toBeUndefined();
        expect(operator.screen()).toMatch(/^ +fix: .*disk=ssd.*`shoal volume use crm_db h\d`/m);
        await label(again.host.id);
      }
      expect(await operator.pasteUntil(() => runsOn([again]).length === 1)).toContain('has joined again');
    },
  );

  it.each([true, false])(
    'the fixes end once a cut-off host is back with writes of its own (standby: %s)',
    async (hasStandby) => {
      const mesh = await newMesh(2);
      const { bed } = mesh;
      const labels = hasStandby ? standbyLabels({ crm_db: { copies: 1, everyMs: 5_000 } }) : {};
      await mesh.deploy('crm', [service('crm_db', 'v1', ['crm_db'], {}, labels)]);
      const first = mesh.homeOf('crm_db');
      const second = [...bed.machines.values()].find((one) => one !== first)!;
      if (!hasStandby)
        await mesh.order('POST /volumes/:volume/move', { to: second.host.name }, { volume: 'crm_db' });
      const [lost, other] = hasStandby ? [first, second] : [second, first];
      split(bed.mesh, [lost.host], [other.host]);
      await play(bed, 60_000);
      const operator = operatorAt(bed, other, []);
      await operator.pasteUntil(() => runsOn([other]).length === 1);
      writeDatedFiles(bed.mesh.world, folderOf(lost.docker, 'crm_db'), { late: 'row' });
      heal(bed.mesh);
      await play(bed, 60_000);
      await operator.pasteUntil(() => operator.status().troubles.length === 0);
      expect(runsOn([lost, other])).toEqual(runsOn([other]));
    },
  );

  it('a drained host is activated again', async () => {
    const mesh = await newMesh(2);
    await mesh.deploy('crm', [service('crm_db', 'v1', ['crm_db'])]);
    const home = mesh.homeOf('crm_db');
    await mesh.order('POST /hosts/:host/availability', { availability: 'drain' }, { host: home.host.name });
    expect(mesh.running()).toEqual([]);
    await operatorAt(mesh.bed, home, []).pasteUntil(() => runsOn([home]).length === 1);
  });
});

describe('when the stack goes on with other data', () => {
  const WAYS = ['use', 'forget', 'forget both', 'move', 'use and return'] as const;
  const cases = WAYS.flatMap((way) => [true, false].map((isNewer) => [way, isNewer] as const));

  it.each(cases)(
    '%s names a migration only if the data lacks it (ran after the move: %s)',
    async (way, isNewer) => {
      const mesh = await newMesh(3);
      const { bed } = mesh;
      const release = (name: string) => mesh.deploy('crm', crm(name).slice(0, 2));
      const decide = (route: Order['route'], body: object) => mesh.order(route, body, { volume: 'crm_db' });
      await release('v1');
      const old = mesh.homeOf('crm_db');
      const [home, third] = [...bed.machines.values()].filter((one) => one !== old) as [Machine, Machine];
      await decide('POST /volumes/:volume/move', { to: home.host.name });
      if (isNewer) await release('v2');
      const lost = way === 'forget both' ? [old, home] : [home];
      if (way !== 'move') for (const machine of lost) pullPlug(bed, machine);
      await play(bed, 60_000);
      mesh.started.length = 0;
      if (way === 'move') await decide('POST /volumes/:volume/move', { to: old.host.name });
      else if (way.startsWith('use')) await decide('POST /volumes/:volume/use', { host: old.host.name });
      else for (const { host } of lost) await decide('POST /volumes/:volume/forget', { host: host.name });
      if (way === 'use and return') {
        boot(home.host);
        await play(bed, 30_000);
        await decide('POST /volumes/:volume/use', { host: home.host.name });
      }
      await play(bed, 30_000);
      expect(mesh.started.join()).not.toContain('migrate');
      const operator = operatorAt(bed, third, []);
      const isMissing = way === 'forget both' || (isNewer && (way === 'use' || way === 'forget'));
      expect(operator.firstCommand()?.command).toBe(
        isMissing ? 'shoal update --force crm_migrate' : undefined,
      );
      await operator.pasteUntil(() => operator.firstCommand() === undefined);
      expect(mesh.started.filter((run) => run.includes('migrate'))).toHaveLength(Number(isMissing));
    },
  );

  it('the migration comes before a rollback when the service then fails', async () => {
    const mesh = await newMesh(2);
    const { bed } = mesh;
    const release = (name: string) =>
      mesh.deploy('crm', [...crm(name).slice(0, 2), service('crm_web', name, ['crm_db:ro'])]);
    await release('v1');
    await play(bed, 120_000);
    await release('v2');
    const home = mesh.homeOf('crm_db');
    const other = [...bed.machines.values()].find((one) => one !== home)!;
    pullPlug(bed, home);
    await play(bed, 60_000);
    bed.onStart = (_, container) => {
      if (container.labels['run'] !== 'crm_web v2') return;
      endContainer(container);
      container.seen.exitCode = 1;
    };
    await mesh.order('POST /volumes/:volume/forget', { host: home.host.name }, { volume: 'crm_db' });
    await play(bed, 60_000);
    const operator = operatorAt(bed, other, []);
    expect(operator.screen()).toContain('shoal rollback');
    expect(operator.firstCommand()?.command, operator.told()).toBe('shoal update --force crm_migrate');
  });
});

describe('after a failed release', () => {
  it.each(seeds(16))('the first command brings the last good release back (seed %i)', async (seed) => {
    const random = createRandom(hash32(`failed releases ${seed}`));
    const mesh = await newMesh(pick(random, [1, 2, 3]), { seed });
    const machines = [...mesh.bed.machines.values()];
    const failures = [FAILURES[seed % FAILURES.length]!, ...pick(random, [[], [pick(random, FAILURES)]])];
    const hasMigration = failures.includes('migration') || pick(random, [true, false, false]);
    let release: Release = { name: 'v1', action: pick(random, ACTIONS), hasMigration, worker: 'v1' };
    await mesh.deploy('crm', specsOf(release));
    if (machines.length === 3 && pick(random, [true, false])) pullPlug(mesh.bed, machines.pop()!);
    await play(mesh.bed, 30_000);
    const story: string[] = [];
    const operator = operatorAt(mesh.bed, machines[0]!, story);
    for (const [at, failure] of failures.entries()) {
      const name = `v${at + 2}`;
      release = { ...release, name, failure, worker: pick(random, [release.worker, name]) };
      story.push(JSON.stringify(release));
      const ofCommand = (await failToDeploy(mesh, machines[0]!, release)).find(
        ({ command }) => command,
      )?.command;
      const ofStatus = /(?<=^ +(?:fix|or): +)shoal rollback .*/m.exec(operator.screen())?.[0];
      if (ofStatus) expect(ofCommand, operator.told()).toBe(ofStatus);
      await play(mesh.bed, pick(random, [5_000, 90_000]));
    }
    const isGood = (): boolean => runsOn(machines).join() === 'crm_web v1,crm_worker v1';
    await operator.pasteUntil(isGood, pick(random, [true, false]));
    await operator.pasteUntil(() => operator.firstCommand() === undefined);
    expect(isGood(), operator.told()).toBe(true);
  });

  it.each([1, 2])('so it does after %i releases that crash only once they are deployed', async (count) => {
    const { bed, deploy, running } = await newMesh(1);
    const [machine] = [...bed.machines.values()] as [Machine];
    const release = (name: string) =>
      deploy('crm', [service('crm_web', name, []), service('crm_worker', name, [])]);
    await release('v1');
    for (const name of ['v2', 'v3'].slice(0, count)) {
      await release(name);
      for (const _ of [1, 2, 3]) {
        const web = runningOn(machine.docker).find(({ labels }) => labels['run'] === `crm_web ${name}`)!;
        endContainer(web);
        web.seen.exitCode = 1;
        enter(machine.life, () => machine.docker.report?.(web.seen.name));
        await play(bed, 15_000);
      }
    }
    const operator = operatorAt(bed, machine, []);
    await operator.paste();
    expect(running(), operator.told()).toEqual(['crm_web v1', 'crm_worker v1']);
    expect(operator.status().troubles).toEqual([]);
  });
});

it('a mesh without WireGuard is well after the first command', async () => {
  const range = parseAddressRange('10.208.0.0/21')!;
  const { bed } = await newMesh(2, {
    range,
    equip: ({ config }) => void Object.assign(config.tunables, { handshakeGraceMs: 1_000 }),
  });
  await play(bed, 5_000);
  const operator = operatorAt(bed, [...bed.machines.values()][0]!, []);
  await operator.paste();
  expect(operator.status().troubles).toEqual([]);
});

// It needs the tests above, with their own seeds.
it.skipIf(process.env['SHOAL_TEST_SEED'] ?? process.env['SHOAL_TEST_SEQUENCES'])(
  'has run a fix of every other kind',
  () => {
    const withFixes = Object.entries(MANUAL_FIXES).flatMap(([kind, cure]) =>
      cure === null ? (kind as ProblemKind) : [],
    );
    expect(withFixes.filter((kind) => !kindsRun.has(kind))).toEqual(NEVER_RUN);
  },
);
