// Reasons of claims are data, and users see them as sentences. Hosts of 0.1.0 only know the sentences.

import { describe, expect, it } from 'vitest';
import type { TaskInfo } from '../../../../protocol/base/contract/api.ts';
import { elideMiddle } from '../../../../protocol/base/text/shorten.ts';
import { decode, encode } from '../../../../protocol/base/wire/codec.ts';
import { ShapeError } from '../../../../protocol/base/wire/shape.ts';
import { explainPlacement } from '../../../../protocol/base/words/why.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../../../protocol/rows/records/claim.ts';
import { RECORD_KINDS } from '../../../../protocol/rows/records/index.ts';
import { entriesOf } from '../../../../protocol/rows/records/table.ts';
import { serviceInfo } from '../../../../protocol/views/queries/services.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { placementInfo } from '../../../../protocol/views/queries/why.ts';
import { boot, cutPower, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const shown = (mesh: Mesh, all = false): string[] => {
  const state = stateOf(hostOf(mesh, 1));
  return [...state.services.values()]
    .flatMap((service) => serviceTasks(state, service, all))
    .map(({ name, state: is, message }) => `${name} ${is}: ${message}`);
};

const tasksIn = (mesh: Mesh): TaskInfo[] => {
  const state = stateOf(hostOf(mesh, 1));
  return [...state.services.values()].flatMap((service) => serviceTasks(state, service));
};

/** Claims as the first host holds them. */
const claims = (mesh: Mesh): ClaimBody[] => {
  const { table, services } = stateOf(hostOf(mesh, 1));
  return [...services.values()].flatMap(({ slots }) =>
    slots.flatMap((slot) => entriesOf(table, 'claim', slot).map(({ body }) => body)),
  );
};

describe('a host of 0.1.0', () => {
  const older = (over: object): ClaimBody => {
    const mesh = readyMesh(1);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
    atRest(mesh, 5_000);
    const { reason, lastFailure, crashLoop, ...body } = claims(mesh)[0]!;
    return RECORD_KINDS.claim.parse(decode(encode({ ...body, ...over })), '');
  };

  it('writes sentences, which are shown unchanged', () => {
    const body = older({ run: CLAIM_PHASE.released, note: 'yielded to h2, which outranks this claim' });
    expect(body.reason).toEqual({
      kind: 'told',
      text: 'yielded to h2, which outranks this claim',
      isFailure: false,
    });
    expect(body).toMatchObject({ lastFailure: undefined, crashLoop: undefined });
  });

  it('writes a failure as two lines', () => {
    const note = 'exited with code 1; starts again in 0.5 s';
    const body = older({ run: CLAIM_PHASE.started, note, failure: 'h2: exited with code 1' });
    expect(body.reason).toEqual({ kind: 'told', text: note, isFailure: true });
    expect(body.lastFailure?.reason).toEqual({ kind: 'told', text: 'h2: exited with code 1' });
  });
});

it('a very long error of an engine keeps its beginning and its end', () => {
  const refusal = `no such file: ${'x'.repeat(5_000)}: permission denied`;
  const mesh = readyMesh(2, { image: () => ({ refusal }) });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
  runUntilTrue(mesh, 60_000, () => claims(mesh).some(({ crashLoop }) => crashLoop !== undefined));
  const [failed] = claims(mesh).filter(({ crashLoop }) => crashLoop !== undefined);
  expect(JSON.stringify(failed?.crashLoop)).toMatch(/no such file.*: permission denied/);
});

it('a reason of a later version is shown by its sentence, and a wrong one is refused', () => {
  const mesh = readyMesh(1);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
  atRest(mesh, 5_000);
  const [body] = claims(mesh);
  const parse = (reason: unknown): ClaimBody =>
    RECORD_KINDS.claim.parse({ ...body, run: CLAIM_PHASE.released, note: 'gone to the moon', reason }, '');
  expect(parse({ kind: 'moon', phase: 3 }).reason).toMatchObject({ kind: 'told', text: 'gone to the moon' });
  for (const wrong of ['yielded', { kind: 'yielded' }, { kind: 'told', text: 'x'.repeat(501) }, { kind: 7 }])
    expect(() => parse(wrong)).toThrow(ShapeError);
});

it('a task that starts again with its host does not count as failed', () => {
  const mesh = readyMesh(1, { image: () => ({ startMs: 3_000 }) });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
  atRest(mesh, 10_000);
  cutPower(hostOf(mesh, 1));
  runFor(mesh, 1_000);
  boot(hostOf(mesh, 1));
  runUntilTrue(mesh, 20_000, () => claims(mesh)[0]?.reason?.kind === 'resumed');
  expect(shown(mesh)).toEqual(['web.1 starting: starts again, since its host has restarted']);
  // Hosts up to 0.7 refuse a claim without this field.
  expect(claims(mesh)[0]?.note).toBe('');
  atRest(mesh, 20_000);
  expect(shown(mesh)).toEqual(['web.1 running: null']);
});

describe('an update to an image that no engine can pull', () => {
  const mesh = readyMesh(2, { image: (name) => ({ missing: name === 'web:2' }) });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 2));
  atRest(mesh, 10_000);
  const update = { TaskTemplate: { ContainerSpec: { Image: 'web:2' } } };
  deploy(
    mesh,
    hostOf(mesh, 1),
    serviceSpec('web', 2, { ...update, UpdateConfig: { FailureAction: 'pause' } }),
  );
  const why = /image cannot be pulled \(\d+ tries\): the registry does not have it/;

  it('has its reason in the list of tasks, while the old tasks serve', () => {
    runUntilTrue(mesh, 30_000, () => shown(mesh).some((line) => why.test(line)));
    const serving = shown(mesh).filter((line) => line.includes(' running: '));
    expect(serving).toEqual([
      expect.stringMatching(/^web\.1 running: the update has stopped: .*cannot be pulled/),
      'web.2 running: null',
    ]);
    expect(shown(mesh)).toHaveLength(3);
  });

  it('has its reason in `why` and in the list of services', () => {
    const state = stateOf(hostOf(mesh, 1));
    const [service] = [...state.services.values()];
    expect(serviceInfo(state, service!)).toMatchObject({
      running: 2,
      update: 'paused',
      message: expect.stringMatching(why),
    });
    const tried = placementInfo(state, service!, null).filter(({ message }) => message !== null);
    expect(tried).toMatchObject([{ state: 'running', message: expect.stringMatching(why) }]);
  });
});

it('a new task is listed below the one that still serves, and `why` describes both', () => {
  const mesh = readyMesh(2, { image: (name) => ({ startMs: name === 'web:2' ? 20_000 : 100 }) });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
  atRest(mesh, 10_000);
  const [{ host } = { host: null }] = tasksIn(mesh);
  const update = { TaskTemplate: { ContainerSpec: { Image: 'web:2' } } };
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1, update));
  runUntilTrue(mesh, 10_000, () => tasksIn(mesh).some(({ state }) => state === 'starting'));
  expect(tasksIn(mesh).map(({ state }) => state)).toEqual(['running', 'starting']);
  const state = stateOf(hostOf(mesh, 1));
  expect(placementInfo(state, [...state.services.values()][0]!, null)).toMatchObject([
    { holder: host, state: 'running', message: 'the new task with image web:2 is starting' },
  ]);
});

it('`why` begins with the error of a crashing release, also while its task starts again', () => {
  const crash = { exitMs: 500, exitCode: 1, lastLine: 'no such column' };
  const mesh = readyMesh(2, { image: (name) => (name === 'web:2' ? { ...crash, healthyMs: null } : {}) });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
  atRest(mesh, 10_000);
  const ContainerSpec = { Image: 'web:2', Healthcheck: { Test: ['CMD', 'true'] } };
  deploy(
    mesh,
    hostOf(mesh, 1),
    serviceSpec('web', 1, { TaskTemplate: { ContainerSpec }, UpdateConfig: { FailureAction: 'pause' } }),
  );
  runUntilTrue(mesh, 10_000, () => tasksIn(mesh).some(({ state }) => state === 'failed'));
  const state = stateOf(hostOf(mesh, 1));
  for (let look = 0; look < 100; look++) {
    const [why] = placementInfo(state, [...state.services.values()][0]!, null);
    expect(explainPlacement(why!)).toEqual([
      expect.stringMatching(/^web\.1 fails in its new version: .*no such column/),
      expect.stringMatching(/^The former version is running on h/),
    ]);
    runFor(mesh, 250);
  }
});

it('a task whose host is lost is not pending since an earlier move', () => {
  const mesh = readyMesh(2);
  const setAvailability = (host: string, availability: 'active' | 'drain') =>
    commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host, availability });
  setAvailability('h2', 'drain');
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
  atRest(mesh, 10_000);
  setAvailability('h2', 'active');
  setAvailability('h1', 'drain');
  runFor(mesh, 60_000);
  cutPower(hostOf(mesh, 2));
  runFor(mesh, 20_000);
  expect(tasksIn(mesh)).toMatchObject([{ state: 'pending', since: null }]);
});

it('the time of a pending task does not depend on when an agent has learnt of a lost host', () => {
  const mesh = readyMesh(2);
  const h1 = hostOf(mesh, 1);
  const setAvailability = (availability: 'active' | 'drain') =>
    commandOk(mesh, h1, { command: 'setAvailability', host: 'h1', availability });
  setAvailability('drain');
  deploy(mesh, h1, serviceSpec('web', 1));
  atRest(mesh, 10_000);
  setAvailability('active');
  cutPower(hostOf(mesh, 2));
  runFor(mesh, 60_000);
  setAvailability('drain');
  runFor(mesh, 60_000);
  const [before] = tasksIn(mesh);
  killAgent(h1);
  startAgent(h1);
  runFor(mesh, 120_000);
  expect(tasksIn(mesh)).toMatchObject([{ state: 'pending', since: before?.since }]);
});

describe('a task that ended on purpose', () => {
  it('is shown as stopped, not as failed', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
    atRest(mesh, 10_000);
    commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'web', replicas: 2 });
    atRest(mesh, 10_000);
    expect(shown(mesh)).toHaveLength(2);
    expect(shown(mesh, true)).toContain('web.3 stopped: scaled down');
    const host = tasksIn(mesh)[0]?.host ?? '';
    commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host, availability: 'drain' });
    atRest(mesh, 30_000);
    expect(shown(mesh, true).join('\n')).toMatch(/^web\.1 stopped: its host is drained: h\d took over$/m);
    expect(shown(mesh, true).join('\n')).not.toContain('failed');
  });
});

it('a finished job on a drained host is not shown as waiting', () => {
  const mesh = readyMesh(1, { image: () => ({ exitMs: 100, exitCode: 0 }) });
  const TaskTemplate = { ContainerSpec: { Image: 'job' }, RestartPolicy: { Condition: 'none' as const } };
  deploy(mesh, hostOf(mesh, 1), serviceSpec('job', 1, { TaskTemplate }));
  runUntilTrue(mesh, 10_000, () => tasksIn(mesh)[0]?.state === 'finished');
  const host = tasksIn(mesh)[0]?.host ?? '';
  commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host, availability: 'drain' });
  runFor(mesh, 5_000);
  expect(shown(mesh)).toEqual(['job.1 finished: exited with code 0']);
});

describe('the event "task moved"', () => {
  const moves = (mesh: Mesh): string[] =>
    mesh.hosts
      .flatMap(({ agent }) => agent?.process.events ?? [])
      .filter(({ kind }) => kind === 'task.moved')
      .map(({ text }) => text);
  const scale = (mesh: Mesh, replicas: number): void => {
    commandOk(mesh, hostOf(mesh, 1), { command: 'scale', service: 'web', replicas });
    atRest(mesh, 15_000);
  };

  it('is written for a task that ran on another host before', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1));
    atRest(mesh, 10_000);
    const host = tasksIn(mesh)[0]?.host ?? '';
    commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host, availability: 'drain' });
    atRest(mesh, 30_000);
    const { host: to } = tasksIn(mesh)[0]!;
    expect(moves(mesh)).toEqual([`web.1 moves from ${host} to ${to}: ${host} is drained`]);
  });

  it('is not written for a task that had ended and starts on another host', () => {
    const mesh = readyMesh(3);
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
    atRest(mesh, 15_000);
    const host = tasksIn(mesh)[2]?.host ?? '';
    scale(mesh, 2);
    commandOk(mesh, hostOf(mesh, 1), { command: 'setAvailability', host, availability: 'drain' });
    scale(mesh, 3);
    expect(tasksIn(mesh)[2]?.host).not.toBe(host);
    expect(moves(mesh).filter((text) => text.startsWith('web.3 '))).toEqual([]);
  });

  it('is not written for a task that never ran before', () => {
    const mesh = readyMesh(3);
    hostOf(mesh, 1).engine.world.image = () => ({ missing: true });
    hostOf(mesh, 2).engine.world.image = () => ({ missing: true });
    deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 3));
    runUntilTrue(mesh, 60_000, () => tasksIn(mesh).every(({ state }) => state === 'running'));
    expect(moves(mesh)).toEqual([]);
  });
});

it('one reason names a label that no host has', () => {
  const mesh = readyMesh(3);
  const TaskTemplate = {
    ContainerSpec: { Image: 'web:1' },
    Placement: { Constraints: ['node.labels.disk == ssd'] },
  };
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1, { TaskTemplate }));
  runFor(mesh, 3_000);
  expect(shown(mesh)).toEqual(['web.1 pending: no host has the label disk=ssd']);
  cutPower(hostOf(mesh, 3));
  runFor(mesh, 10_000);
  expect(shown(mesh)).toEqual(['web.1 pending: no reachable host has the label disk=ssd']);
});

it('a long text loses its middle', () => {
  expect(elideMiddle('short', 5)).toBe('short');
  expect(elideMiddle('pull failed: a very long story: manifest unknown', 26)).toBe(
    'pull fai… manifest unknown',
  );
});
