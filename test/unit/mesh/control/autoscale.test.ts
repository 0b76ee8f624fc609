/**
 * Single cases of autoscaling, and its two aims. `test/laws/autoscale.test.ts` has the law (rules U20 to
 * U23).
 */

import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { IMAGE_LABEL } from '../../../../protocol/base/formats/spec.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { createRandom, randomFraction } from '../../../../protocol/base/random.ts';
import { changeAllowsDowntime } from '../../../../protocol/model/services/downtime.ts';
import { replicasOf } from '../../../../protocol/model/services/parts.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { hasUnrelatedStackTrouble } from '../../../../protocol/views/requests/disturbed.ts';
import { mergeDockerClientSpec } from '../../../../protocol/views/swarm/given-spec.ts';
import { swarmService } from '../../../../protocol/views/swarm/services.ts';
import { running, sicken } from '../../../../sim/engine/engine.ts';
import type { Host } from '../../../../sim/machine/host.ts';
import {
  addHost,
  commandOk,
  heal,
  type Mesh,
  runFor,
  runUntilTrue,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { MINUTE, replicasOn, SHORT_WAITS, visitedMesh, web } from '../autoscaled.ts';
import { AFTER_MIGRATION, imagesOf, infoOf, service } from '../releases.ts';

const give = (mesh: Mesh, what: Command) => commandOk(mesh, mesh.hosts[0]!, what);
const rowsWritten = ({ hosts }: Mesh): number[] => hosts.map((host) => stateOf(host).meta.seq);
const problemsOf = ({ hosts }: Mesh) => listProblems(stateOf(hosts.at(-1)!));

/** `web` has grown from two replicas to four, which is what its visitors need. */
function grown(hosts = 2) {
  const visited = visitedMesh(hosts, { tunables: SHORT_WAITS });
  visited.deploy(web(2, 'max=8'));
  visited.visit(2.2);
  expect(visited.countsDuring(3 * MINUTE)).toEqual([0, 2, 4]);
  return visited;
}

describe('the aims', () => {
  it.each([0, 4_000, 9_000, 14_000])(
    'a fivefold load that begins %i ms into a round is met within two minutes',
    (offsetMs) => {
      const { mesh, deploy, visit, count } = visitedMesh(3);
      deploy(web(2, 'max=12', 'web:slow-5'));
      visit(1.2);
      runFor(mesh, 6 * MINUTE + offsetMs);
      visit(6);
      // Each replica has one thread, so six of them can do the work.
      expect(runUntilTrue(mesh, 5 * MINUTE, () => count() >= 6)).toBeLessThanOrEqual(2 * MINUTE);
    },
  );

  const equip = ({ engine }: Host): void => {
    engine.info.nanoCpus = 8e9;
  };
  const hours = Number(process.env['SHOAL_TEST_HOURS'] ?? 1);
  it('a noisy, steady demand has at most four changes', { timeout: 600_000 }, () => {
    const { mesh, deploy, visit, count } = visitedMesh(1, { equip });
    deploy(web(2, 'max=12'));
    const random = createRandom(Number(process.env['SHOAL_TEST_SEED'] ?? 1));
    const counts = [2];
    for (let ms = 0; ms < hours * 60 * MINUTE; ms += 15_000) {
      visit(2.4 * (0.7 + 0.6 * randomFraction(random)));
      runFor(mesh, 15_000);
      if (count() !== counts.at(-1)) counts.push(count());
    }
    expect(counts.at(-1)).toBeGreaterThanOrEqual(4);
    expect(counts.length - 1, counts.join()).toBeLessThanOrEqual(4);
  });
});

it('a mesh without such a service asks nobody, and steady load writes no row', () => {
  const { mesh, deploy, visit } = visitedMesh(2, { tunables: SHORT_WAITS });
  const { acts } = mesh.world.outside;
  const answer = acts['autoscale']!;
  let rounds = 0;
  acts['autoscale'] = (host, action) => {
    rounds += 1;
    return answer(host, action);
  };
  visit(2.2);
  deploy(web(2, null));
  runFor(mesh, 2 * MINUTE);
  expect([rounds, stateOf(mesh.hosts[0]!).local.cpuRates.size]).toEqual([0, 0]);
  deploy(web(2, 'max=8'));
  runFor(mesh, 5 * MINUTE);
  const before = rowsWritten(mesh);
  runFor(mesh, 10 * MINUTE);
  expect(rowsWritten(mesh)).toEqual(before);
  expect(rounds).toBeGreaterThan(40);
});

it('growth makes no new version, and every host tells its reason', () => {
  const { mesh, deploy, visit, countsDuring } = visitedMesh(2, { tunables: SHORT_WAITS });
  deploy(web(2, 'max=8'));
  const { version } = infoOf(mesh, 'web')!;
  visit(2.2);
  countsDuring(3 * MINUTE);
  const autoscale = { min: 2, max: 8, cpus: 0.6, count: 4, lastChange: { from: 2, usedCpus: 1 } };
  expect(infoOf(mesh, 'web')).toMatchObject({ version, running: 4, desired: 4, autoscale });
  for (const state of mesh.hosts.map(stateOf))
    expect(placementInfo(state, [...state.services.values()][0]!, null)[0]).toMatchObject({ autoscale });
  const events = mesh.hosts
    .flatMap(({ agent }) => agent!.process.events)
    .filter(({ kind }) => /^service\.(scaled|updated)/.test(kind));
  expect(events.map(({ text }) => text)).toEqual(['service web grew from 2 to 4: replicas used 1 core each']);
});

it.each([
  ['three busy minutes', 3, 0],
  ['seven busy minutes within start_period', 7, 8],
])('a start-up of %s adds nothing', (_what, busyMinutes, startPeriod) => {
  const { deploy, countsDuring } = visitedMesh(1, {}, busyMinutes * MINUTE);
  const spec = web(2, 'max=8');
  spec.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'], StartPeriod: startPeriod * 60e9 };
  deploy(spec);
  expect(countsDuring(10 * MINUTE)).toEqual([0, 2]);
});

describe('a change of the service keeps the count within the new bounds', () => {
  const scale = (replicas: number): Command => ({ command: 'scale', service: 'web', replicas });
  const deploy = (replicas: number, setting: string | null): Command => ({
    command: 'deploy',
    stack: null,
    services: [web(replicas, setting)],
  });
  it.each<[string, Command[], number[]]>([
    ['a lower minimum', [scale(1)], [4]],
    ['a minimum above max, and back', [scale(9), deploy(2, 'max=8')], [9, 8]],
    ['a lower max, and back', [deploy(2, 'max=3'), deploy(2, 'max=8')], [3, 3]],
    ['0 replicas, and back', [scale(0), scale(2)], [0, 2]],
    ['a fixed number, and back', [deploy(3, null), deploy(1, 'max=8')], [3, 3]],
    [
      'a stop',
      [
        { command: 'stop', names: ['web'] },
        { command: 'start', names: ['web'] },
      ],
      [0, 2],
    ],
  ])('%s', (_what, commands, counts) => {
    const { mesh, visit, count } = grown();
    visit(0);
    runFor(mesh, 40_000);
    const seen = commands.map((what) => {
      give(mesh, what);
      runFor(mesh, 15_000);
      return count();
    });
    expect(seen).toEqual(counts);
  });

  it('also if the release that brings autoscale waits for a migration', () => {
    const { mesh, deploy: release, countsDuring } = visitedMesh(2);
    const waiting = (spec: ReturnType<typeof web>) => ({
      ...spec,
      Labels: { ...spec.Labels, [DEPENDS_ON_LABEL]: AFTER_MIGRATION },
    });
    release(waiting(web(5, null)), service('migrate:ok-1'));
    runFor(mesh, MINUTE);
    release(waiting(web(2, 'max=8', 'web:2')), service('migrate:ok-20'));
    expect(countsDuring(2 * MINUTE)).toEqual([5]);
    expect(imagesOf(mesh, 'web')).toEqual(Array(5).fill('web:2'));
  });
});

it('a service whose update has failed grows by the last version that worked', () => {
  const { mesh, deploy, visit, count } = grown(3);
  deploy({ ...web(2, 'max=8', 'web:fail-2'), UpdateConfig: { FailureAction: 'pause' } });
  runFor(mesh, MINUTE);
  expect(infoOf(mesh, 'web')?.update).toBe('paused');
  visit(3.4);
  runFor(mesh, 3 * MINUTE);
  expect(count()).toBe(6);
  expect(imagesOf(mesh, 'web').filter((image) => image === 'web:1')).toHaveLength(6);
});

it('added replicas that are still starting suspend no watch on requests, and an old --allow-downtime ends with them', () => {
  const { mesh, visit } = visitedMesh(1, { tunables: SHORT_WAITS });
  give(mesh, { command: 'deploy', stack: null, services: [web(2, 'max=8')] });
  runFor(mesh, 30_000);
  give(mesh, {
    command: 'deploy',
    stack: null,
    services: [web(2, 'max=8', 'web:slow-20')],
    allowDowntime: true,
  });
  const state = stateOf(mesh.hosts[0]!);
  const now = () => [...state.services.values()][0]!;
  expect(changeAllowsDowntime(state, now())).toBe(true);
  visit(2.2);
  runUntilTrue(mesh, 5 * MINUTE, () => infoOf(mesh, 'web')?.desired === 4);
  expect(infoOf(mesh, 'web')?.running).toBe(2);
  expect(hasUnrelatedStackTrouble(state, now(), [now()])).toBe(false);
  expect(changeAllowsDowntime(state, now())).toBe(false);
});

it('after a partition the higher count wins, although the lower one is later', () => {
  const { mesh, visit, count } = grown(4);
  const [left, right] = [mesh.hosts.slice(0, 2), mesh.hosts.slice(2)];
  split(mesh, left, right);
  visit((host) => (left.includes(host) ? 4 : 2.2));
  runFor(mesh, 3 * MINUTE);
  visit((host) => (left.includes(host) ? 4 : 2.9));
  runFor(mesh, 2 * MINUTE);
  expect([count(left), count(right)]).toEqual([7, 5]);
  heal(mesh);
  runFor(mesh, MINUTE);
  expect(new Set(mesh.hosts.flatMap(replicasOn)).size).toBe(7);
});

it('replicas that starve on a saturated host are not taken for spare', () => {
  const { mesh, others, countsDuring } = grown();
  for (const host of mesh.hosts) others.set(host, { cpuMille: 950 });
  expect(countsDuring(6 * MINUTE)).toEqual([4]);
});

it('a service that its saturated host holds below the target asks for another host, and grows there', () => {
  const { mesh, deploy, visit, count, countsDuring } = visitedMesh(1, { tunables: SHORT_WAITS });
  // Eight replicas share the four cores, so none gets its 0.6.
  deploy(web(8, 'max=10'));
  visit(7);
  runFor(mesh, 17 * MINUTE);
  expect(problemsOf(mesh)).toMatchObject([{ kind: 'cannot-grow', cause: 'h1: it has too little idle CPU' }]);
  addHost(mesh);
  countsDuring(4 * MINUTE);
  expect(count()).toBe(10);
});

it('a quiet service does not grow because other programs saturate its host', () => {
  const { mesh, deploy, others, visit, countsDuring } = visitedMesh(2, { tunables: SHORT_WAITS });
  deploy(web(2, 'max=8'));
  others.set(mesh.hosts[0]!, { cpuMille: 950 });
  visit(0.4);
  expect(countsDuring(13 * MINUTE)).toEqual([0, 2]);
});

it("Docker's clients read the count, which they wait for, and sending it back keeps the minimum", () => {
  const { mesh } = grown();
  const state = stateOf(mesh.hosts[0]!);
  const held = [...state.services.values()][0]!;
  const { Spec } = swarmService(state, held);
  const minimumAfter = (changes: Partial<ServiceSpec>): number =>
    replicasOf(mergeDockerClientSpec(state, held.spec, { ...Spec, ...changes }, 50));
  expect(replicasOf(Spec)).toBe(4);
  expect(minimumAfter({})).toBe(2);
  expect(minimumAfter({ Mode: { Replicated: { Replicas: 3 } } })).toBe(3);
  // Without autoscale, the number is fixed at what runs.
  expect(minimumAfter({ Labels: {} })).toBe(4);
  // `docker stack deploy` sends the number of its file.
  const Labels = { ...Spec.Labels, [IMAGE_LABEL]: 'web:1' };
  expect(minimumAfter({ Labels, TaskTemplate: held.spec.TaskTemplate })).toBe(4);
});

it('`docker stack deploy`, which does not send `x-shoal`, keeps the replicas of a busy service', () => {
  const { mesh, countsDuring } = grown();
  const state = stateOf(mesh.hosts[0]!);
  const { id, version, spec } = [...state.services.values()][0]!;
  const file = { ...web(2, null), Labels: { [IMAGE_LABEL]: 'web:1' } };
  const services = [mergeDockerClientSpec(state, spec, file, 50)];
  give(mesh, { command: 'deploy', stack: null, services, edit: { id, version, isRollback: false } });
  expect(countsDuring(MINUTE)).toEqual([4]);
});

it.each([
  [undefined, 'service'],
  ['dnsrr', 'containers'],
] as const)('after a rollback to the endpoint mode %s, names lead to the %s', (Mode, gives) => {
  const { mesh, deploy } = visitedMesh(2, { range: parseAddressRange('10.208.0.0/12')! });
  deploy({ ...web(2, null), EndpointSpec: { Mode } });
  runFor(mesh, MINUTE);
  deploy({ ...web(2, 'max=8', 'web:2'), EndpointSpec: { Mode: 'vip' } });
  runFor(mesh, MINUTE);
  give(mesh, { command: 'rollback', service: 'web' });
  runFor(mesh, MINUTE);
  expect([...stateOf(mesh.hosts[0]!).zone.services.values()]).toMatchObject([{ addresses: { gives } }]);
});

it('`status` asks for another host after five minutes without room, until there is one', () => {
  const { mesh, deploy, others, visit, count } = visitedMesh(1, { tunables: SHORT_WAITS });
  others.set(mesh.hosts[0]!, { cpuMille: 400 });
  deploy(web(2, 'max=4'));
  visit(3.6);
  runFor(mesh, 5 * MINUTE);
  expect(problemsOf(mesh)).toEqual([]);
  runFor(mesh, 2 * MINUTE);
  const text = 'web needs another host: its 2 replicas are too busy';
  expect(problemsOf(mesh)).toMatchObject([
    { kind: 'cannot-grow', text, cause: 'h1: it has too little idle CPU' },
  ]);
  const before = rowsWritten(mesh);
  runFor(mesh, 3 * MINUTE);
  expect(rowsWritten(mesh)).toEqual(before);

  addHost(mesh);
  runFor(mesh, 2 * MINUTE);
  expect([count(), problemsOf(mesh)]).toEqual([4, []]);
  runFor(mesh, 7 * MINUTE);
  expect(problemsOf(mesh)).toMatchObject([{ kind: 'cannot-grow', cause: 'max is 4' }]);
  visit(2);
  runFor(mesh, MINUTE);
  expect(problemsOf(mesh)).toEqual([]);
});

it.each([
  ['with a check that it never passes', { Test: ['CMD', 'true'] }],
  ['without a check', undefined],
])('a replica %s that crashes during a busy start-up adds nothing', (_what, Healthcheck) => {
  const image = () => ({ exitMs: 55_000, exitCode: 1, healthyMs: 10 * MINUTE });
  const { mesh, deploy } = visitedMesh(1, { image }, MINUTE);
  const spec = web(2, 'max=8');
  if (Healthcheck) spec.TaskTemplate.ContainerSpec.Healthcheck = Healthcheck;
  deploy(spec);
  runFor(mesh, 15 * MINUTE);
  expect(infoOf(mesh, 'web')?.autoscale?.count).toBe(2);
});

it.each([
  [4, /too busy/, 'shoal scale web=4'],
  [1.5, /^(?!.*too busy)/, 'shoal rollback web'],
  [0.2, /^(?!.*too busy)/, 'shoal rollback web'],
])('a new release that fails its check under %d cores of load has the cause %s', (cores, cause, command) => {
  const { mesh, deploy, visit } = visitedMesh(1);
  deploy(web(2, 'max=8', 'web:slow-1'));
  runFor(mesh, 11 * MINUTE);
  deploy(web(2, 'max=8', 'web:slow-2'));
  runFor(mesh, 30_000);
  visit(cores);
  runFor(mesh, MINUTE);
  expect(problemsOf(mesh)).toEqual([]);
  const { engine } = mesh.hosts[0]!;
  sicken(engine, running(engine)[0]!.name);
  runUntilTrue(mesh, MINUTE, () => problemsOf(mesh).length > 0);
  const [problem] = problemsOf(mesh);
  expect(problem?.cause).toMatch(cause);
  expect(problem?.fixes?.[0]?.command).toBe(command);
});
