/** Alive means making progress (rules V19, R8). */
import { expect, it, vi } from 'vitest';
import type { CommandResult } from '../../../../protocol/base/effect.ts';
import { createRandom, randomBelow } from '../../../../protocol/base/random.ts';
import { hostOfDuty } from '../../../../protocol/control/duties/host.ts';
import { alertsDuty } from '../../../../protocol/control/duties/types/alerts.ts';
import { hostState, loadOf } from '../../../../protocol/membership/verdict/view.ts';
import { MESH_SUBJECT } from '../../../../protocol/views/problems/targets.ts';
import { watch } from '../../../../sim/checks/index.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { endHang, hang } from '../../../../sim/machine/disk.ts';
import { cutPower, freeze, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { AUTO, FENCED, story, watch as watchWriters, writerNames } from '../../standby/story.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const SCALE = { command: 'scale', service: 'web', replicas: 9 } as const;
const WEBHOOK = { kind: 'webhook', url: 'https://ops.test/x' };

const isSeenAs = (mesh: Mesh, host: Host, verdict: string): boolean =>
  mesh.hosts.every(
    (other) => other === host || !other.agent || hostState(stateOf(other), host.id) === verdict,
  );

const isTold = ({ world }: Mesh, { id }: Host): boolean =>
  world.outside.received.some(({ message }) => message.items.some(({ key }) => key === `host:${id}`));

const isNamedBy = (host: Host, { id }: Host): boolean =>
  [...host.agent!.process.zone.services.values()].some(({ tasks }) => tasks.some((task) => task.host === id));

it.each([1, 2, 3, 4, 5, 6])(
  'a host whose write hangs is stalled and told, and the late write breaks nothing: seed %i',
  (seed) => {
    const random = createRandom(seed);
    const mesh = readyMesh(3 + randomBelow(random, 5), { seed });
    const watcher = watch(mesh);
    const first = hostOf(mesh, 1);
    deploy(mesh, first, serviceSpec('web', mesh.hosts.length));
    commandOk(mesh, first, { command: 'putObject', type: 'target', name: 'ops', value: WEBHOOK });
    runFor(mesh, 10_000 + randomBelow(random, 20_000));
    const hung = mesh.hosts.find(({ id }) => id === hostOfDuty(stateOf(first), alertsDuty, MESH_SUBJECT))!;
    const [witness, victim] = mesh.hosts.filter((host) => host !== hung) as [Host, Host];

    hang(hung.disk);
    const answers: CommandResult[] = [];
    hung.agent!.loop.command(SCALE, (result) => answers.push(result));
    runFor(mesh, 15_000);
    expect(isSeenAs(mesh, hung, 'stalled')).toBe(true);
    expect(answers).toMatchObject([{ failure: { code: 'TIMED_OUT' } }]);
    const refused = command(mesh, hung, SCALE);
    runFor(mesh, 100);
    expect(refused.result).toMatchObject({ failure: { code: 'READ_ONLY' } });

    expect(isNamedBy(hung, victim)).toBe(true);
    cutPower(victim);
    runUntilTrue(mesh, 120_000, () => isTold(mesh, hung) && isTold(mesh, victim) && !isNamedBy(hung, victim));
    deploy(mesh, witness, serviceSpec('api', 1));
    runFor(mesh, randomBelow(random, 5_000));

    endHang(hung.disk);
    // The late write is taken back, unless the agent ends before it can do that.
    const isKilled = seed % 2 === 0;
    if (isKilled) {
      killAgent(hung);
      startAgent(hung);
    }
    runUntilTrue(mesh, 15_000, () => isSeenAs(mesh, hung, 'alive'));
    deploy(mesh, hung, serviceSpec('later', 1));
    atRest(mesh, 90_000);
    const web = [...stateOf(witness).services.values()].find(({ name }) => name === 'web');
    expect(web?.spec.Mode).toEqual({
      Replicated: { Replicas: isKilled ? SCALE.replicas : mesh.hosts.length },
    });
    expect(watcher.violations).toEqual([]);
  },
);

it('an idle host finds out that its disk hangs', () => {
  const mesh = readyMesh(3);
  runFor(mesh, 120_000);
  hang(hostOf(mesh, 1).disk);
  runFor(mesh, 45_000);
  expect(isSeenAs(mesh, hostOf(mesh, 1), 'stalled')).toBe(true);
});

it('a host whose writes all end late stays stalled', () => {
  const mesh = readyMesh(3);
  hostOf(mesh, 1).disk.slowMs = 12_000;
  runFor(mesh, 45_000);
  for (let second = 0; second < 60; second++) {
    runFor(mesh, 1_000);
    expect(isSeenAs(mesh, hostOf(mesh, 1), 'stalled')).toBe(true);
  }
});

it('a pause of the whole machine during a write is no hung disk', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  deploy(mesh, host, serviceSpec('web', 1));
  atRest(mesh, 5_000);
  host.disk.slowMs = 20_500;
  const answers: CommandResult[] = [];
  host.agent!.loop.command(SCALE, (result) => answers.push(result));
  runFor(mesh, 100);
  host.disk.slowMs = 0;
  freeze(host, 20_000);
  runFor(mesh, 22_000);
  expect(answers).toMatchObject([{ ok: true }]);
});

it.each(['full', 'hung'])(
  'a primary with a %s disk pauses its task after a failover, and never resumes it',
  (how) => {
    const { mesh, primary, standbyHost } = story(3, { ...AUTO, isAuto: false });
    if (how === 'full') primary.disk.isFull = true;
    else hang(primary.disk);
    runUntilTrue(mesh, 45_000, () => isSeenAs(mesh, primary, 'stalled'));
    expect(writerNames(mesh)).toEqual([primary.name]);
    commandOk(mesh, standbyHost, {
      command: 'takeOver',
      volume: 'data',
      host: standbyHost.name,
      isForced: true,
    });
    runFor(mesh, 2_000);
    expect(writerNames(mesh)).not.toContain(primary.name);
    expect(watchWriters(mesh, 70_000).at(-1)).toBe(standbyHost.name);
    primary.disk.isFull = false;
    endHang(primary.disk);
    expect(watchWriters(mesh, 30_000)).toEqual([standbyHost.name]);
    expect(running(primary.engine)).toEqual([]);
  },
);

it.each([9, 10, 11, 12, 13, 14])(
  'a fenced primary pauses on time if its write hangs %i s after it was cut off',
  (seconds) => {
    const { mesh, primary, standbyHost, other } = story(3, FENCED);
    split(mesh, [primary], [standbyHost, other]);
    runFor(mesh, seconds * 1_000);
    hang(primary.disk);
    command(mesh, primary, { command: 'putObject', type: 'target', name: 'ops', value: WEBHOOK });
    runFor(mesh, 16_500 - seconds * 1_000);
    expect(primary.disk.underWay.size).toBe(1);
    expect(watchWriters(mesh, 40_000)).toEqual(['nobody', standbyHost.name]);
  },
);

it('a fenced primary pauses on time although the write of that turn fails', () => {
  const { mesh, primary, standbyHost, other } = story(3, FENCED);
  const state = stateOf(primary);
  const { frozen } = state.standbys.leases;
  vi.spyOn(frozen, 'set').mockImplementationOnce((name, at) => {
    state.out.mustPersist = true;
    primary.disk.isFull = true;
    return frozen.set(name, at);
  });
  split(mesh, [primary], [standbyHost, other]);
  runUntilTrue(mesh, 17_000, () => stateOf(primary).commands.readOnly !== null);
  runFor(mesh, 1_500);
  expect(writerNames(mesh)).toEqual([]);
});

it('a new core reports the latest load before its first reading', () => {
  const mesh = readyMesh(2);
  const host = hostOf(mesh, 1);
  host.agent!.loop.post({ kind: 'load', cpuMille: 700, memoryMille: 990 });
  hang(host.disk);
  runUntilTrue(mesh, 45_000, () => stateOf(host).commands.readOnly !== null);
  endHang(host.disk);
  runFor(mesh, 4_000);
  expect(loadOf(stateOf(hostOf(mesh, 2)), host.id)).toMatchObject({ cpuMille: 700, memoryMille: 990 });
});
