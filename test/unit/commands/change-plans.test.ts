/** The dry run behind each dialog of the console says what the change then does to the containers. */
import { describe, expect, it } from 'vitest';
import { changeEffects } from '../../../cli/base/words/change-effects.ts';
import type { ChangePlan } from '../../../protocol/base/contract/change-plans.ts';
import { API_ROUTES } from '../../../protocol/base/contract/routes.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { AUTOSCALE_LABEL, SCHEDULE_LABEL } from '../../../protocol/base/formats/labels.ts';
import { slotOf } from '../../../protocol/base/slot.ts';
import {
  dryRunAvailability,
  dryRunCommand,
  dryRunRestart,
  dryRunVolumeHomes,
  type PlannedCommand,
} from '../../../protocol/control/commands/change-plan.ts';
import { dryRunDrainMoves, dryRunMove } from '../../../protocol/control/commands/data-plans.ts';
import { isFailure, serviceNamed } from '../../../protocol/model/services/find.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { command, commandOk, type Mesh, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../mesh/releases.ts';
import { hostOf } from '../mesh/scenario.ts';

const SETTLE_MS = 40_000;
const NAME = 'shop_web';

const state = (mesh: Mesh) => stateOf(hostOf(mesh, 1));
const held = (mesh: Mesh) => serviceNamed(state(mesh), NAME)!;
const wordsOf = (plan: unknown): string =>
  changeEffects(plan as ChangePlan)
    .map(({ text }) => text)
    .join(' ');

function give(mesh: Mesh, wanted: Parameters<typeof command>[2], host = hostOf(mesh, 1)): void {
  commandOk(mesh, host, wanted);
  runFor(mesh, SETTLE_MS);
}

/** The running tasks, by name. */
const look = (mesh: Mesh) =>
  new Map(
    serviceTasks(state(mesh), held(mesh)).flatMap((one) =>
      one.state === 'running' ? [[one.name, one]] : [],
    ),
  );

/** Makes the change, and compares the tasks that then start, stop or get a new container with the plan. */
function expectAsPlanned(mesh: Mesh, plan: ChangePlan, change: () => void): void {
  const before = look(mesh);
  change();
  const after = look(mesh);
  const happened = [...new Set([...before.keys(), ...after.keys()])].flatMap((name) => {
    const [was, is] = [before.get(name), after.get(name)];
    if (was?.containerId === is?.containerId) return [];
    return `${name} ${was ? (is ? 'replace' : 'end') : 'create'}`;
  });
  const planned = plan.services
    .flatMap(({ tasks }) => tasks)
    .filter(({ action, to }) => action === 'end' || (action !== 'keep' && to !== null))
    .map(({ task, action }) => `${task} ${action}`);
  expect(planned.sort(), wordsOf(plan)).toEqual(happened.sort());
  const [own] = plan.services;
  if (own?.replicas) expect(held(mesh).slots).toHaveLength(own.replicas.count);
  if (own?.run) expect(own.run === 'stops').toBe(happened.some((one) => !one.endsWith('create')));
}

/** Deploys two versions, so that there is one to roll back to. */
function meshWith(over: (image: string) => Partial<ServiceSpec>, ...commands: PlannedCommand[]): Mesh {
  const mesh = releaseMesh(2);
  for (const tag of [1, 2]) {
    release(
      mesh,
      hostOf(mesh, 1),
      [{ ...service(`${NAME}:${tag}`, 2), ...over(`${NAME}:${tag}`) }],
      100,
      'shop',
    );
    runFor(mesh, 15_000);
  }
  for (const one of commands) give(mesh, one);
  return mesh;
}

const scale = (replicas: number): PlannedCommand => ({ command: 'scale', service: NAME, replicas });
const STOP: PlannedCommand = { command: 'stop', names: [NAME] };
const RUN: PlannedCommand = { command: 'runJob', service: NAME };
const AUTOSCALED = () => ({ Labels: { [AUTOSCALE_LABEL]: 'max=4' } });
const SCHEDULED = (Image: string) => ({
  Mode: { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 2 } },
  TaskTemplate: { ContainerSpec: { Image, Labels: { [SCHEDULE_LABEL]: '0 0 29 2 *' } } },
});

const KINDS: Record<string, () => Mesh> = {
  running: () => meshWith(() => ({})),
  stopped: () => meshWith(() => ({}), STOP),
  autoscaled: () => meshWith(AUTOSCALED),
  'autoscaled above its maximum': () => meshWith(AUTOSCALED, scale(9)),
  scheduled: () => meshWith(SCHEDULED),
  'scheduled and in a run': () => meshWith(SCHEDULED, RUN),
};

const DIALOGS: Record<string, PlannedCommand> = {
  'scale up': scale(9),
  'scale down': scale(1),
  'change the image': { command: 'update', service: NAME, change: { image: `${NAME}:3` } },
  'change a variable': { command: 'update', service: NAME, change: { envAdd: ['A=1'] } },
  'run again': { command: 'update', service: NAME, change: { force: true } },
  'roll back': { command: 'rollback', service: NAME },
  'roll the stack back': { command: 'rollbackStack', stack: 'shop' },
  stop: STOP,
  start: { command: 'start', names: [NAME] },
  'run now': RUN,
};

describe.each(Object.entries(KINDS))('a service that is %s', (_, raise) => {
  it.each(Object.entries(DIALOGS))('%s', (_dialog, wanted) => {
    const mesh = raise();
    const { changes } = state(mesh).table;
    const plan = dryRunCommand(state(mesh), wanted);
    expect(state(mesh).table.changes).toBe(changes);
    if (!isFailure(plan)) return expectAsPlanned(mesh, plan, () => give(mesh, { ...wanted, confirm: 'all' }));
    const answer = command(mesh, hostOf(mesh, 1), wanted);
    runFor(mesh, 1_000);
    expect(answer.result).toEqual({ ok: false, failure: plan });
  });

  it('restart', () => {
    const mesh = raise();
    const plan = dryRunRestart(state(mesh), held(mesh), '1');
    const host = mesh.hosts.find(({ name }) => name === look(mesh).get(`${NAME}.1`)?.host) ?? hostOf(mesh, 1);
    const restart = { command: 'restartTask', slot: slotOf(held(mesh).id, '1') } as const;
    if (isFailure(plan)) expect(() => give(mesh, restart, host)).toThrow(plan.code);
    else expectAsPlanned(mesh, plan, () => give(mesh, restart, host));
  });

  it('pause a host', () => {
    const mesh = raise();
    const pause = { command: 'setAvailability', host: hostOf(mesh, 2).id, availability: 'pause' } as const;
    expectAsPlanned(mesh, dryRunAvailability(state(mesh), pause) as ChangePlan, () => give(mesh, pause));
  });

  it.each(['pause', 'drain'] as const)('activate a host after a %s', (availability) => {
    const mesh = raise();
    const change = { command: 'setAvailability', host: hostOf(mesh, 2).id } as const;
    give(mesh, { ...change, availability });
    const before = look(mesh);
    const plan = dryRunAvailability(state(mesh), { ...change, availability: 'active' }) as ChangePlan;
    give(mesh, { ...change, availability: 'active' });
    runFor(mesh, 60_000);
    const hasMoved = [...look(mesh)].some(([name, { host }]) => before.get(name)?.host !== host);
    expect(plan).toMatchObject({ services: [], mayRebalance: hasMoved ? [NAME] : [] });
  });
});

it('says that a stopped service keeps its new count for the start, and that a minimum passes the maximum', () => {
  expect(wordsOf(dryRunCommand(state(KINDS['stopped']!()), scale(3)))).toMatch(
    /No task .* when you start it. 3$/,
  );
  expect(wordsOf(dryRunCommand(state(KINDS['autoscaled']!()), scale(9)))).toContain(
    'no room below the maximum',
  );
});

it('refuses the restart of a task that an update has not reached yet', () => {
  const mesh = meshWith(() => ({}));
  const slow = { ...service(`${NAME}:3`, 2), UpdateConfig: { Parallelism: 1, Delay: 600e9 } };
  release(mesh, hostOf(mesh, 1), [slow], 100, 'shop');
  runFor(mesh, SETTLE_MS);
  const refusals = [...look(mesh).values()].flatMap(({ slot, host }) => {
    const plan = dryRunRestart(state(mesh), held(mesh), slot);
    const restart = {
      command: 'restartTask',
      slot: slotOf(held(mesh).id, slot),
      allowDowntime: true,
    } as const;
    const answer = command(mesh, mesh.hosts.find(({ name }) => name === host)!, restart);
    runFor(mesh, 1_000);
    expect(answer.result).toMatchObject(isFailure(plan) ? { ok: false, failure: plan } : { ok: true });
    return isFailure(plan) ? plan : [];
  });
  expect(refusals).toHaveLength(1);
  expect(refusals[0]?.message).toContain('former version');
  expect(dryRunRestart(state(mesh), held(mesh), null)).toEqual(refusals[0]);
});

describe('a task with two volumes', () => {
  const volumes = ['rows', 'files'];
  function raise() {
    const Mounts = volumes.map((Source) => ({ Type: 'volume', Source, Target: `/${Source}` }));
    const mesh = meshWith(() => ({
      TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts } },
      Mode: { Replicated: { Replicas: 1 } },
    }));
    const isHome = ({ name }: { name: string }) => name === look(mesh).get(`${NAME}.1`)?.host;
    return { mesh, home: mesh.hosts.find(isHome)!, other: mesh.hosts.find((one) => !isHome(one))! };
  }

  it.each(['move', 'drain with data'])('follows a %s', (kind) => {
    const { mesh, home, other } = raise();
    const plan = (
      kind === 'move'
        ? dryRunMove(stateOf(other), ['rows'], home.id, other.id)
        : dryRunDrainMoves(stateOf(other), home.id)
    ) as ChangePlan;
    expect(wordsOf(plan)).toContain('The files of files, rows are copied');
    expect(wordsOf(plan)).toContain('does not answer until');
    for (const volume of volumes) other.engine.volumes.set(volume, mesh.world.now);
    expectAsPlanned(mesh, plan, () =>
      give(mesh, { command: 'moveVolumes', moved: volumes, host: other.id }, home),
    );
  });

  it('has its volumes named in the plan of a drain while it is scaled to 0', () => {
    const { mesh, home, other } = raise();
    give(mesh, scale(0));
    const words = () => wordsOf(dryRunDrainMoves(stateOf(other), home.id));
    for (const volume of volumes) expect(words()).toContain(`${volume} moves to another host`);
    give(mesh, { command: 'setAvailability', host: other.id, availability: 'pause' });
    for (const volume of volumes) expect(words()).toContain(`${volume} cannot move now`);
  });

  it('starts only after the restore of the second one', () => {
    const { mesh, other } = raise();
    give(mesh, STOP);
    for (const volume of volumes) give(mesh, { command: 'loseVolume', volume, hostName: 'gone' });
    give(mesh, DIALOGS['start']!);
    const words = volumes.map((volume) => {
      const plan = dryRunVolumeHomes(state(mesh), new Map([[volume, other.id]]));
      other.engine.volumes.set(volume, mesh.world.now);
      expectAsPlanned(mesh, plan, () =>
        give(mesh, { command: 'useVolume', volume, host: other.id, isThere: true, isImplied: true }),
      );
      return wordsOf(plan);
    });
    expect(words).toEqual([expect.stringMatching(/will wait: .*files/), `${NAME}.1 will start.`]);
  });
});

it('a dry run needs the same right as its change', () => {
  const rows: Record<string, { needs: string; scope?: string; isPlan?: true }> = API_ROUTES;
  const plans = Object.entries(rows).filter(([, { isPlan }]) => isPlan);
  expect(plans.length).toBeGreaterThan(0);
  for (const [route, { needs, scope }] of plans) {
    const change =
      rows[route.replace(/^POST (.*)\/remove\/plan$/, 'DELETE $1')] ?? rows[route.replace(/\/plan$/, '')]!;
    expect([needs, scope], route).toEqual([change.needs, change.scope]);
  }
});
