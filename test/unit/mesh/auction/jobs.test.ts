/** One-off jobs that have finished stay finished, whatever becomes of the host that ran them (rule D11). */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { hostState } from '../../../../protocol/membership/verdict/view.ts';
import { serviceInfo } from '../../../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { wipe } from '../../../../sim/machine/disk.ts';
import { cutPower, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  addHost,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh, runningOn, starts } from '../scenario.ts';

const JOB = { exitMs: 1_000, exitCode: 0 };

const job = (over: Partial<ServiceSpec> = {}): ServiceSpec =>
  serviceSpec('seed', 1, {
    ...over,
    TaskTemplate: { ContainerSpec: { Image: 'seed:1' }, RestartPolicy: { Condition: 'none' } },
  });

const states = (host: Host): string[] =>
  [...stateOf(host).services.values()].flatMap((service) =>
    serviceTasks(stateOf(host), service).map(({ state }) => state),
  );

/** Makes a mesh whose job has just finished, and returns the host that ran it and another one. */
function finishedMesh(): { mesh: Mesh; ran: Host; other: Host } {
  const mesh = readyMesh(4, { image: () => JOB });
  deploy(mesh, hostOf(mesh, 1), job());
  runUntilTrue(mesh, 10_000, () => mesh.hosts.every((host) => states(host).join() === 'finished'));
  const ran = mesh.hosts.find((host) => host.engine.started.length > 0)!;
  return { mesh, ran, other: mesh.hosts.find((host) => host !== ran)! };
}

const fail = (mesh: Mesh, lost: Host, other: Host): void => {
  cutPower(lost);
  runUntilTrue(mesh, 30_000, () => hostState(stateOf(other), lost.id) === 'failed');
};

const ENDS: Record<string, (mesh: Mesh, ran: Host, other: Host) => void> = {
  'is drained': (mesh, ran, other) =>
    void commandOk(mesh, other, { command: 'setAvailability', host: ran.name, availability: 'drain' }),
  'is lost': fail,
  'is leaving the mesh': (mesh, ran) => void commandOk(mesh, ran, { command: 'leave' }),
  'is removed as soon as it has failed': (mesh, ran, other) => {
    fail(mesh, ran, other);
    commandOk(mesh, other, { command: 'removeHost', host: ran.name });
  },
};

describe('a finished job does not run again when its host', () => {
  it.each(Object.entries(ENDS))('%s', (_name, end) => {
    const { mesh, ran, other } = finishedMesh();
    end(mesh, ran, other);
    runFor(mesh, 20_000);
    expect(starts(mesh)).toBe(1);
    expect(states(other)).toEqual(['finished']);
    const [service] = stateOf(other).services.values();
    expect(serviceTasks(stateOf(other), service!)[0]?.message).toContain(`ran on ${ran.name}`);
    // Another host has taken over the record. It must survive a drain of that host too.
    const next = mesh.hosts.find((host) => host !== ran && host !== other)!;
    commandOk(mesh, other, { command: 'setAvailability', host: next.name, availability: 'drain' });
    runFor(mesh, 10_000);
    addHost(mesh);
    runFor(mesh, 10_000);
    expect(starts(mesh)).toBe(1);
    expect(states(other)).toEqual(['finished']);
  });
});

it('a finished job does not run again when its host has lost its store', () => {
  const { mesh, ran, other } = finishedMesh();
  killAgent(ran);
  wipe(ran.disk);
  startAgent(ran);
  runFor(mesh, 30_000);
  expect(starts(mesh)).toBe(1);
  expect(states(other)).toEqual(['finished']);
});

it('a new version of a service runs its job again', () => {
  const { mesh, ran, other } = finishedMesh();
  commandOk(mesh, other, { command: 'setAvailability', host: ran.name, availability: 'drain' });
  runFor(mesh, 10_000);
  commandOk(mesh, other, { command: 'update', service: 'seed', change: { force: true } });
  runFor(mesh, 10_000);
  expect(starts(mesh)).toBe(2);
  expect(states(other)).toEqual(['finished']);
});

it('a job of a global service does not run again on a host that was drained for a while', () => {
  const mesh = readyMesh(3, { image: () => JOB });
  deploy(mesh, hostOf(mesh, 1), job({ Mode: { Global: {} } }));
  runFor(mesh, 5_000);
  for (const availability of ['drain', 'active'] as const) {
    commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host: 'h2', availability });
    runFor(mesh, 5_000);
  }
  expect(starts(mesh)).toBe(3);
  expect(states(hostOf(mesh, 1))).toEqual(['finished', 'finished', 'finished']);
});

it('a finished job does not run again when its host, the only one, is drained and active again', () => {
  const mesh = readyMesh(1, { image: () => JOB });
  const host = hostOf(mesh, 1);
  deploy(mesh, host, job());
  runUntilTrue(mesh, 10_000, () => states(host).join() === 'finished');
  for (const availability of ['drain', 'active'] as const) {
    commandOk(mesh, host, { command: 'setAvailability', host: 'h1', availability });
    runFor(mesh, 5_000);
  }
  expect(starts(mesh)).toBe(1);
  expect(states(host)).toEqual(['finished']);
});

/** The number of tasks of the job that run now, on all hosts. */
const runningNow = (mesh: Mesh): number => mesh.hosts.reduce((sum, host) => sum + runningOn(host).length, 0);

it('a job runs so many tasks at a time until all have finished, and a new version runs them anew', () => {
  const mesh = readyMesh(3, { image: () => JOB });
  const [h1] = mesh.hosts as [Host];
  const Mode = { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 5 } };
  deploy(mesh, h1, serviceSpec('seed', 1, { Mode }));
  let most = 0;
  const isDone = (): boolean => {
    most = Math.max(most, runningNow(mesh));
    return states(h1).every((state) => state === 'finished');
  };
  runUntilTrue(mesh, 30_000, isDone);
  expect([most, starts(mesh)]).toEqual([2, 5]);
  expect(serviceInfo(stateOf(h1), [...stateOf(h1).services.values()][0]!)).toMatchObject({
    mode: 'replicated-job',
    running: 5,
    desired: 5,
  });
  commandOk(mesh, h1, { command: 'update', service: 'seed', change: { force: true } });
  runFor(mesh, 1_000);
  runUntilTrue(mesh, 30_000, isDone);
  expect([most, starts(mesh)]).toEqual([2, 10]);
  runFor(mesh, 10_000);
  expect(starts(mesh)).toBe(10);
});

it('a job that is changed while it runs ends before the new version begins', () => {
  const mesh = readyMesh(3, { image: () => ({ exitMs: 20_000, exitCode: 0 }) });
  const [h1] = mesh.hosts as [Host];
  deploy(mesh, h1, serviceSpec('seed', 1, { Mode: { ReplicatedJob: {} } }));
  runUntilTrue(mesh, 10_000, () => runningNow(mesh) === 1);
  commandOk(mesh, h1, { command: 'update', service: 'seed', change: { force: true } });
  runUntilTrue(mesh, 60_000, () => {
    expect(runningNow(mesh)).toBeLessThan(2);
    return starts(mesh) === 2 && states(h1).join() === 'finished';
  });
});

it('a job on every host also runs on a host that joins later', () => {
  const mesh = readyMesh(2, { image: () => JOB });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('seed', 1, { Mode: { GlobalJob: {} } }));
  runFor(mesh, 5_000);
  expect(states(hostOf(mesh, 1))).toEqual(['finished', 'finished']);
  addHost(mesh);
  runUntilTrue(mesh, 20_000, () => states(hostOf(mesh, 1)).join() === 'finished,finished,finished');
  expect(starts(mesh)).toBe(3);
});

it('a service that was a job runs for ever from then on', () => {
  const mesh = readyMesh(2, { image: () => JOB });
  const [h1] = mesh.hosts as [Host];
  deploy(mesh, h1, serviceSpec('seed', 1, { Mode: { ReplicatedJob: {} } }));
  runUntilTrue(mesh, 10_000, () => states(h1).join() === 'finished');
  deploy(mesh, h1, serviceSpec('seed', 1));
  runUntilTrue(mesh, 30_000, () => starts(mesh) > 3);
});

it('a job that has failed does not count as done', () => {
  const mesh = readyMesh(1, { image: () => ({ ...JOB, exitCode: 3 }) });
  const host = hostOf(mesh, 1);
  deploy(mesh, host, job());
  runUntilTrue(mesh, 10_000, () => states(host).join() === 'failed');
  expect(serviceInfo(stateOf(host), [...stateOf(host).services.values()][0]!).running).toBe(0);
});

it.each([{ ReplicatedJob: {} }, { GlobalJob: {} }])('a drained host runs a job to its end: %j', (Mode) => {
  const mesh = readyMesh(2, { image: () => ({ exitMs: 20_000, exitCode: 0 }) });
  const [h1] = mesh.hosts as [Host];
  deploy(mesh, h1, serviceSpec('seed', 1, { Mode }));
  runFor(mesh, 5_000);
  const before = starts(mesh);
  const busy = mesh.hosts.filter((host) => runningOn(host).length > 0);
  for (const host of busy)
    commandOk(mesh, h1, { command: 'setAvailability', host: host.name, availability: 'drain' });
  runFor(mesh, 10_000);
  expect(runningNow(mesh)).toBe(before);
  for (const host of busy)
    commandOk(mesh, h1, { command: 'setAvailability', host: host.name, availability: 'active' });
  runUntilTrue(mesh, 20_000, () => states(h1).every((state) => state === 'finished'));
  runFor(mesh, 5_000);
  expect(starts(mesh)).toBe(before);
});
