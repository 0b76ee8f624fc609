/** An uneven service is evened out, or has the risk `uneven` (rules C64, C65). */

import { expect, it } from 'vitest';
import { updateClaim } from '../../../../protocol/auction/claims/write.ts';
import { backOffOffers, isOfferBackedOff } from '../../../../protocol/auction/placement/move-pauses.ts';
import type { ServiceSpec, TaskTemplate } from '../../../../protocol/base/contract/spec.ts';
import { REBALANCE_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { claimsOfHost } from '../../../../protocol/membership/verdict/endpoints.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { listRisks } from '../../../../protocol/views/risks/index.ts';
import { wipe } from '../../../../sim/machine/disk.ts';
import { killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { reportLastingLoad } from '../../../../sim/mesh/loads.ts';
import {
  commandOk,
  deploy,
  type Mesh,
  type MeshOptions,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { hostOf, idsOf, readyMesh, runningOn, starts } from '../scenario.ts';

const MINUTE = 60_000;
const counts = (mesh: Mesh): number[] => mesh.hosts.map((host) => runningOn(host).length);
const riskOf = (mesh: Mesh) => listRisks(stateOf(hostOf(mesh, 2))).find(({ kind }) => kind === 'uneven');
const task = (more: Partial<TaskTemplate>): Partial<ServiceSpec> => ({
  TaskTemplate: { ContainerSpec: { Image: 'web:1' }, ...more },
});
const withVolume = (Source: string): Partial<ServiceSpec> => {
  const Mounts = [{ Type: 'volume', Source, Target: '/data' }];
  return task({ ContainerSpec: { Image: 'web:1', Mounts } });
};
const overZones = task({
  Placement: { Preferences: [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }] },
});

/** Deploys two replicas while h2 is paused. No host ever gets tasks as a newcomer. */
function unevenMesh(more: Partial<ServiceSpec> = {}, options: Partial<MeshOptions> = {}): Mesh {
  const mesh = readyMesh(2, { tunables: { rebalanceForMs: 0 }, ...options });
  const first = hostOf(mesh, 1);
  commandOk(mesh, first, { command: 'setAvailability', host: 'h2', availability: 'pause' });
  deploy(mesh, first, serviceSpec('web', 2, more));
  runFor(mesh, 5_000);
  expect(riskOf(mesh)).toBeUndefined();
  commandOk(mesh, first, { command: 'setAvailability', host: 'h2', availability: 'active' });
  return mesh;
}

it('one replica moves once the other host has room', () => {
  const mesh = unevenMesh();
  const report = (memoryMille: number) => reportLastingLoad(hostOf(mesh, 2), { cpuMille: 0, memoryMille });
  report(950);
  runFor(mesh, MINUTE);
  expect(riskOf(mesh)?.text).toBe(
    'the replicas of web are spread unevenly: web has 2 on h1 and 0 on h2, and h2 cannot take one (its memory is nearly full)',
  );
  report(100);
  runFor(mesh, 2 * MINUTE);
  expect([counts(mesh), starts(mesh), riskOf(mesh)]).toEqual([[1, 1], 3, undefined]);
});

it.each([1, 2, 3, 4])(
  'only the host with the most replicas gives one, also if it is full (seed %i)',
  (seed) => {
    const mesh = readyMesh(3, { tunables: { rebalanceForMs: 0 }, seed });
    const first = hostOf(mesh, 1);
    commandOk(mesh, first, { command: 'setAvailability', host: 'h3', availability: 'pause' });
    deploy(mesh, first, serviceSpec('web', 5));
    runFor(mesh, 5_000);
    const fullest = mesh.hosts.find((host) => runningOn(host).length === 3)!;
    reportLastingLoad(fullest, { cpuMille: 0, memoryMille: 950 });
    runFor(mesh, 5_000);
    commandOk(mesh, first, { command: 'setAvailability', host: 'h3', availability: 'active' });
    runFor(mesh, MINUTE);
    expect([counts(mesh), starts(mesh)]).toEqual([[2, 2, 1], 6]);
  },
);

it('zones are evened out although no host has two replicas', () => {
  const mesh = unevenMesh(overZones, { hosts: 3, labels: (index) => ({ zone: index === 2 ? 'b' : 'a' }) });
  expect([counts(mesh), riskOf(mesh)?.subjects]).toEqual([[1, 0, 1], ['web']]);
  runFor(mesh, MINUTE);
  expect([counts(mesh)[1], starts(mesh), riskOf(mesh)]).toEqual([1, 3, undefined]);
});

it('a service that may not move has the risk, and its remedy works', () => {
  const Labels = { [REBALANCE_LABEL]: 'false' };
  const mesh = unevenMesh({ Labels });
  runFor(mesh, MINUTE);
  expect(riskOf(mesh)?.text).toContain('it has `rebalance: false`');
  expect(riskOf(mesh)?.fix).toBe('shoal update --force web');
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 2, { Labels, ...task({ ForceUpdate: 1 }) }));
  runFor(mesh, 20_000);
  expect([counts(mesh), riskOf(mesh)]).toEqual([[1, 1], undefined]);
});

it.each([
  ['their own volumes', withVolume('data.{{.Task.Slot}}'), 'shoal volume move data.2 --to h2'],
  ['one volume', withVolume('data'), undefined],
  ['a constraint', task({ Placement: { Constraints: ['node.hostname==h1'] } }), undefined],
])('the remedy, if any, for replicas with %s', (_what, more, fix) => {
  const mesh = unevenMesh(more);
  runFor(mesh, 40_000);
  expect([counts(mesh), riskOf(mesh)?.fix]).toEqual([[2, 0], fix]);
});

it.each([false, true])('tasks that 0.5 has placed stay when agents restart (store lost: %s)', (isLost) => {
  const mesh = unevenMesh();
  const first = hostOf(mesh, 1);
  const state = stateOf(first);
  for (const claim of claimsOfHost(state, first.id)) updateClaim(state, claim, { keepsSpread: undefined });
  const before = idsOf(mesh);
  runFor(mesh, 25_000);
  for (const host of mesh.hosts) {
    killAgent(host);
    if (isLost && host === first) wipe(host.disk);
    Object.assign(host.config.tunables, { rebalanceForMs: MINUTE });
    runFor(mesh, 4_000);
    startAgent(host);
    runFor(mesh, 4_000);
  }
  runFor(mesh, 2 * MINUTE);
  expect(idsOf(mesh)).toEqual(before);
  expect(riskOf(mesh)?.text).toContain('placed before the upgrade');
});

it('a failed move is tried again after ten minutes, and the pause doubles up to a day', () => {
  let isBroken = false;
  const mesh = unevenMesh({}, { image: () => (isBroken ? { exitMs: 2_000, exitCode: 1 } : {}) });
  const before = idsOf(mesh);
  const target = hostOf(mesh, 2);
  const tries = () => target.agent?.process.events.filter(({ text }) => text.includes('moves from'));
  isBroken = true;
  runFor(mesh, 10 * MINUTE);
  expect(tries()).toHaveLength(1);
  runFor(mesh, 2 * MINUTE);
  expect(tries()).toHaveLength(2);
  expect([idsOf(mesh), riskOf(mesh)?.subjects]).toEqual([before, ['web']]);
  const state = { ...stateOf(hostOf(mesh, 1)) };
  const service = [...state.services.values()][0]!;
  state.now += 20 * MINUTE;
  for (const minutes of [40, 80, 160, 320, 640, 1280, 1440, 1440]) {
    expect(isOfferBackedOff(state, service, target.id)).toBe(false);
    backOffOffers(state, service, target.id, 'failed');
    state.now += minutes * MINUTE - 1;
    expect(isOfferBackedOff(state, service, target.id)).toBe(true);
    state.now += 2;
  }
});

it.each([
  ['replicas', [serviceSpec('web', 2)], 'fewer replicas of this service'],
  ['zones', [serviceSpec('web', 2, overZones)], 'fewer replicas in its zone'],
  ['alike', [serviceSpec('a', 1), serviceSpec('b', 1)], 'fewer tasks with the same image and command'],
])('why names the entry %s, which outweighs any load', (entry, services, advantage) => {
  const mesh = readyMesh(2, { labels: (index) => ({ zone: `z${index}` }) });
  reportLastingLoad(hostOf(mesh, 2), { cpuMille: 1000, memoryMille: 850 });
  runFor(mesh, 10_000);
  commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: 'shop', services });
  runFor(mesh, 5_000);
  const state = stateOf(hostOf(mesh, 1));
  const infos = [...state.services.values()].flatMap((service) => placementInfo(state, service, null));
  expect(Object.fromEntries(infos.map(({ holder, decidedBy }) => [holder, decidedBy]))).toEqual({
    h1: { entry: 'score', text: 'h1 came before h2 because it had a better score' },
    h2: { entry, text: `h2 came before h1 because it had ${advantage}` },
  });
  expect(Object.fromEntries(infos.map(({ holder, choice }) => [holder, choice]))).toEqual({
    h1: 'which came before h2 because it had more CPU to spare',
    h2: `which came before h1 because it had ${advantage}`,
  });
});
