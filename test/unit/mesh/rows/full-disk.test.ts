import { describe, expect, it } from 'vitest';
import { currentObservers } from '../../../../protocol/membership/verdict/observers.ts';
import { displayedAddress, hostState } from '../../../../protocol/membership/verdict/view.ts';
import { ownHostFaults } from '../../../../protocol/views/queries/hosts.ts';
import { stopEngine } from '../../../../sim/engine/engine.ts';
import { boot, cutPower, type Host, killAgent, stallMain, startAgent } from '../../../../sim/machine/host.ts';
import {
  command,
  createMesh,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

/** Ids of hosts to which this host's DNS leads. */
const namedBy = (host: Host): string[] =>
  [...host.agent!.process.zone.services.values()].flatMap(({ tasks }) => tasks.map((task) => task.host));

/** Fills the disk and gives a command, by which the agent notices. */
function fillDisk(mesh: Mesh, host = hostOf(mesh, 1)): void {
  host.disk.isFull = true;
  command(mesh, host, { command: 'setHostLabels', host: host.name, set: { disk: 'full' }, remove: [] });
}

describe('a full disk', () => {
  it('that is mended ends the read-only state, even if the main loop stalls meanwhile', () => {
    for (const stallAfterMs of [2, 4, 6, 8, 10, 12]) {
      const mesh = readyMesh(1);
      deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
      atRest(mesh, 5_000);
      fillDisk(mesh);
      runFor(mesh, stallAfterMs);
      stallMain(hostOf(mesh, 1), 5_000);
      hostOf(mesh, 1).disk.isFull = false;
      runFor(mesh, 10_000);
      expect(stateOf(hostOf(mesh, 1)).commands.readOnly).toBeNull();
    }
  });

  it('does not hide the new address of its host, although the host cannot store its record', () => {
    const mesh = readyMesh(4);
    const moved = hostOf(mesh, 4);
    moved.disk.isFull = true;
    killAgent(moved);
    moved.address = '10.0.9.9';
    startAgent(moved);
    runFor(mesh, 20_000);
    expect(displayedAddress(stateOf(hostOf(mesh, 1)), moved.id)?.address).toBe('10.0.9.9');
  });

  it('never causes two containers of the same name', () => {
    const mesh = readyMesh(1);
    const { disk, engine } = hostOf(mesh, 1);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 10));
    atRest(mesh, 10_000);
    fillDisk(mesh);
    runFor(mesh, 100);
    disk.isFull = false;
    runFor(mesh, 1_500);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('db', 50));
    atRest(mesh, 10_000);
    const names = engine.started.map(({ name }) => name.split('.').at(-1));
    expect(names).toHaveLength(60);
    expect(new Set(names).size).toBe(names.length);
  });

  it('on all observers of a dead host does not hide its failure', () => {
    const mesh = readyMesh(7);
    const dead = hostOf(mesh, 1);
    const watchers = currentObservers(stateOf(dead), dead.id).map(
      (id) => mesh.hosts.find((host) => host.id === id)!,
    );
    expect(watchers).toHaveLength(4);
    for (const host of watchers) {
      host.disk.isFull = true;
      command(mesh, host, { command: 'setHostLabels', host: host.name, set: { disk: 'full' }, remove: [] });
    }
    runFor(mesh, 15_000);
    cutPower(dead);
    const others = mesh.hosts.filter((host) => host !== dead);
    runUntilTrue(mesh, 15_000, () => others.every((host) => hostState(stateOf(host), dead.id) === 'failed'));
  });

  it('keeps DNS from naming containers that ended with the power, instead of their replacements (rule C4)', () => {
    const mesh = readyMesh(4);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
    atRest(mesh, 5_000);
    const [holder] = namedBy(hostOf(mesh, 1));
    const lost = mesh.hosts.find(({ id }) => id === holder)!;
    const other = mesh.hosts.find((host) => host !== lost)!;
    cutPower(lost);
    const isReplaced = (): boolean => namedBy(other).length === 1 && namedBy(other)[0] !== lost.id;
    runUntilTrue(mesh, 30_000, isReplaced);
    lost.disk.isFull = true;
    boot(lost);
    for (let ms = 0; ms < 30_000; ms += 100) {
      runFor(mesh, 100);
      expect(namedBy(other), `${ms} ms after the boot`).not.toContain(lost.id);
    }
  });

  it('does not run a job again that ended meanwhile', () => {
    const mesh = readyMesh(1, { image: () => ({ exitMs: 5_000, exitCode: 0 }) });
    const host = hostOf(mesh, 1);
    const task = { ContainerSpec: { Image: 'seed:1' }, RestartPolicy: { Condition: 'on-failure' } } as const;
    deploy(mesh, host, serviceSpec('web', 1, { TaskTemplate: task }));
    runFor(mesh, 1_000);
    fillDisk(mesh);
    runFor(mesh, 1_000);
    const disks = [{ usedBytes: 100 * 1024 ** 3, freeBytes: 0 }];
    host.agent!.loop.post({ kind: 'load', cpuMille: 0, memoryMille: 0, disks });
    runFor(mesh, 10_000);
    host.disk.isFull = false;
    runFor(mesh, 10_000);
    expect(host.engine.started).toHaveLength(1);
  });

  it('never makes names leave out the tasks of other hosts, nor does its end', () => {
    const mesh = createMesh({ hosts: 12 });
    runFor(mesh, 20_000);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1, { Mode: { Global: {} } }));
    runFor(mesh, 20_000);
    const host = hostOf(mesh, 2);
    fillDisk(mesh, host);
    for (let ms = 0; ms < 15_000; ms += 100) {
      if (ms === 9_000) host.disk.isFull = false;
      runFor(mesh, 100);
      expect(namedBy(host), `${ms} ms after the disk was full`).toHaveLength(12);
    }
  });

  it('loses nothing that others wrote meanwhile, even if they are gone once it is mended', () => {
    const mesh = readyMesh(2);
    const [full, other] = mesh.hosts;
    fillDisk(mesh);
    runFor(mesh, 2_000);
    deploy(mesh, other!, serviceSpec('web', 1));
    runFor(mesh, 2_000);
    cutPower(other!);
    runFor(mesh, 10_000);
    full!.disk.isFull = false;
    runFor(mesh, 10_000);
    expect([...stateOf(full!).services.values()].map(({ name }) => name)).toEqual(['web']);
  });

  it('does not hide from operators that the engine is down, nor does its end', () => {
    const mesh = readyMesh(1);
    const host = hostOf(mesh, 1);
    const isShown = (): boolean =>
      ownHostFaults(stateOf(host)).some((line) => line.startsWith('container engine'));
    stopEngine(host.engine, 'stopped');
    runFor(mesh, 5_000);
    fillDisk(mesh);
    runFor(mesh, 5_000);
    expect(isShown()).toBe(true);
    host.disk.isFull = false;
    runFor(mesh, 5_000);
    expect(isShown()).toBe(true);
  });
});
