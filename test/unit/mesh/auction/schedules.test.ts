/** Scheduled jobs in virtual time (rules J1 to J8). Times are seconds since the simulator's start. */

import { describe, expect, test } from 'vitest';
import type { DeployResult } from '../../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import {
  DEPENDS_ON_LABEL,
  SCHEDULE_LABEL,
  TIMEZONE_LABEL,
} from '../../../../protocol/base/formats/labels.ts';
import { addNextRunNote } from '../../../../protocol/control/notes/next-run.ts';
import { serviceInfo } from '../../../../protocol/views/queries/services.ts';
import { hang } from '../../../../sim/engine/engine.ts';
import { boot, cutPower, freeze, type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { jobSpec } from '../../../../sim/workload/schedule.ts';
import { hostOf, idsOf } from '../scenario.ts';
import { jobMesh, jobOn, problemsOn, resultsOn, runnerOf, sizeOn, ticksOn, until } from '../schedules.ts';

const EVERY_10 = '*/10 * * * * *';
const EVERY_20 = '*/20 * * * * *';
const YEARLY = '0 0 1 1 *';

function withJob(hosts: number, spec: ServiceSpec, options = {}): [Mesh, Host] {
  const mesh = jobMesh(hosts, options);
  deploy(mesh, hostOf(mesh, 1), spec);
  return [mesh, hostOf(mesh, 1)];
}

function powerOn(host: Host): void {
  boot(host);
  startAgent(host);
}

const withTask = (task: object, container: object = {}): Partial<ServiceSpec> => ({
  TaskTemplate: { ...task, ContainerSpec: { Image: '', ...container } },
});

describe('ticks', () => {
  test('each runs once while hosts lose power in turn, and a run that is cut off is not repeated', () => {
    const [mesh] = withJob(3, jobSpec(EVERY_20, 'job:3'));
    for (const [at, host] of mesh.hosts.entries()) {
      until(mesh, 19 + 20 * at);
      cutPower(host);
      until(mesh, 32 + 20 * at);
      powerOn(host);
    }
    until(mesh, 81.5);
    const runner = runnerOf(mesh);
    const other = mesh.hosts.find((host) => host !== runner)!;
    cutPower(runner);
    until(mesh, 90);
    expect(problemsOn(other)).toEqual(['job-failed: the job report was interrupted']);
    powerOn(runner);
    until(mesh, 110);
    expect(ticksOn(mesh.hosts)).toEqual([20, 40, 60, 80, 100]);
    expect(resultsOn(other)).toEqual(['succeeded', 'lost', 'succeeded', 'succeeded', 'succeeded']);
    expect(problemsOn(other)).toEqual([]);
  });

  test('one that passed during a lost run begins once that run is given up', () => {
    const [mesh] = withJob(3, jobSpec('0,20 17 0 * * *', 'job:300'));
    until(mesh, 25);
    const runner = runnerOf(mesh);
    cutPower(runner);
    until(mesh, 35);
    boot(runner);
    hang(runner.engine);
    startAgent(runner);
    until(mesh, 150);
    expect(ticksOn(mesh.hosts)).toEqual([20, 40]);
  });

  test('of those missed while all hosts are off only the last one runs', () => {
    const [mesh] = withJob(2, jobSpec(EVERY_20, 'job:1'));
    until(mesh, 25);
    mesh.hosts.forEach(cutPower);
    until(mesh, 604_802);
    mesh.hosts.forEach(powerOn);
    until(mesh, 604_819);
    expect(ticksOn(mesh.hosts)).toEqual([20, 604_800]);
  });

  test('those during a run are skipped, and a run that ends while its agent is down keeps its result', () => {
    const [mesh, h1] = withJob(2, jobSpec(EVERY_10, 'job:13'));
    until(mesh, 45);
    const told = mesh.hosts.flatMap(({ agent }) => agent?.process.events ?? []);
    expect(told.filter(({ kind }) => kind === 'job.skipped').map(({ text }) => text)).toEqual([
      'report skips the run scheduled for 2026-03-01T00:17:10.000Z: its run of 2026-03-01T00:17:00.000Z has not finished',
    ]);
    const runner = runnerOf(mesh);
    killAgent(runner);
    until(mesh, 56);
    startAgent(runner);
    until(mesh, 65);
    expect(ticksOn(mesh.hosts)).toEqual([20, 40, 60]);
    expect(resultsOn(h1)).toEqual(['running', 'succeeded', 'succeeded']);
  });

  test('each side of a partition runs one once, and the heal ends no run and begins none', () => {
    const [mesh, h1] = withJob(4, jobSpec('0 * * * * *', 'job:12'));
    const sides = [mesh.hosts.slice(0, 2), mesh.hosts.slice(2)];
    split(mesh, ...sides);
    until(mesh, 27);
    heal(mesh);
    until(mesh, 60);
    expect(sides.map(ticksOn)).toEqual([[20], [20]]);
    expect(resultsOn(h1)).toEqual(['succeeded', 'succeeded']);
  });

  test('a host that learns of a job at the heal waits for the rows of its runs', () => {
    const mesh = jobMesh(2);
    const [h1, h2] = [hostOf(mesh, 1), hostOf(mesh, 2)];
    split(mesh, [h1], [h2]);
    deploy(mesh, h1, jobSpec('0 * * * * *', 'job:1'));
    until(mesh, 30);
    const rows = [...h1.disk.rows.values()].filter(({ kind }) => kind === 'service');
    h2.agent?.loop.post({ kind: 'peerUp', host: h1.id });
    h2.agent?.loop.post({ kind: 'message', from: h1.id, message: { type: 'rows', how: 'repair', rows } });
    until(mesh, 31);
    expect(jobOn(h2).waiting).not.toBeNull();
    heal(mesh);
    until(mesh, 45);
    expect(ticksOn(mesh.hosts)).toEqual([20]);
  });

  test('a host that wakes from a pause does not repeat one', () => {
    const [mesh] = withJob(3, jobSpec('0 * * * * *', 'job:1'));
    freeze(hostOf(mesh, 3), 30_000);
    until(mesh, 60);
    expect(ticksOn(mesh.hosts)).toEqual([20]);
  });

  test.each([2, 3])('a clock that is a year ahead uses up none among %i hosts', (hosts) => {
    const [mesh] = withJob(hosts, jobSpec(YEARLY, 'job:1'));
    hostOf(mesh, 2).clockOffsetMs = 366 * 86_400_000;
    until(mesh, 30);
    expect(ticksOn(mesh.hosts)).toEqual([]);
  });

  test('a lone host goes on with them once its clock is set back', () => {
    const [mesh, h1] = withJob(1, jobSpec(EVERY_20, 'job:1'));
    h1.clockOffsetMs = 86_400_000;
    until(mesh, 17);
    h1.clockOffsetMs = 0;
    until(mesh, 45);
    expect(ticksOn([h1])).toEqual([20, 40, 86_400]);
  });
});

describe('runs', () => {
  test('one that fails or times out is a problem until a later one succeeds', () => {
    const [mesh, h1] = withJob(2, jobSpec(EVERY_20, 'bad:1'));
    until(mesh, 25);
    expect(jobOn(h1).runs).toMatchObject([{ result: 'failed', exitCode: 3, message: 'exited with code 3' }]);
    expect(problemsOn(h1)).toEqual(['job-failed: the job report has failed']);
    deploy(mesh, h1, jobSpec(EVERY_20, 'job:999', { timeout: 5 }));
    until(mesh, 55);
    expect(idsOf(mesh)).toEqual([]);
    expect(problemsOn(h1)).toEqual(['job-failed: the job report has timed out']);
    deploy(mesh, h1, jobSpec(EVERY_20, 'job:1'));
    until(mesh, 65);
    expect(ticksOn(mesh.hosts)).toEqual([20, 40, 60]);
    expect(resultsOn(h1)).toEqual(['succeeded', 'timed-out', 'failed']);
    expect(problemsOn(h1)).toEqual([]);
  });

  test('on-failure restarts a task within its run, as often in each run', () => {
    const policy = withTask({ RestartPolicy: { Condition: 'on-failure', MaxAttempts: 1 } });
    const [mesh, h1] = withJob(2, jobSpec(EVERY_20, 'bad:1', policy));
    until(mesh, 55);
    expect(ticksOn(mesh.hosts)).toEqual([20, 20, 40, 40]);
    expect(resultsOn(h1)).toEqual(['failed', 'failed']);
  });

  test.each([
    [
      'no host meets its constraints',
      'job:1',
      withTask({ Placement: { Constraints: ['node.hostname==h9'] } }),
    ],
    ['its image is missing', 'missing:1', {}],
  ])('a job is a problem a minute after its tick if %s', (_, image, over) => {
    const [mesh, h1] = withJob(2, jobSpec(EVERY_20, image, over));
    until(mesh, 21);
    expect(problemsOn(h1)).toEqual([]);
    until(mesh, 85);
    expect(problemsOn(h1)).toEqual(['job-failed: the job report cannot start']);
    expect(jobOn(h1).waiting?.why).toMatch(/name h9|cannot be pulled/);
  });

  test('an operator gets one now, but none beside another; a deploy and a drain let it end', () => {
    const [mesh, h1] = withJob(2, jobSpec(YEARLY, 'job:8'));
    commandOk(mesh, h1, { command: 'runJob', service: 'report' });
    until(mesh, 14);
    const again = command(mesh, h1, { command: 'runJob', service: 'report' });
    deploy(mesh, h1, jobSpec(YEARLY, 'job:2'));
    commandOk(mesh, h1, { command: 'setAvailability', host: runnerOf(mesh).name, availability: 'drain' });
    expect(again.result).toMatchObject({ failure: { code: 'BUSY' } });
    expect(serviceInfo(stateOf(h1), [...stateOf(h1).services.values()][0]!).update).toBeNull();
    until(mesh, 30);
    expect(jobOn(h1)).toMatchObject({
      next: '2027-01-01T00:00:00.000Z',
      isRunning: false,
      runs: [{ isManual: true, result: 'succeeded', exitCode: 0 }],
    });
  });

  test('several tasks take turns, and scaling up adds none to a run that is over', () => {
    const Mode = { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 3 } };
    const [mesh, h1] = withJob(2, jobSpec('0 * * * * *', 'job:4', { Mode }));
    until(mesh, 22);
    expect(idsOf(mesh)).toHaveLength(2);
    until(mesh, 35);
    commandOk(mesh, h1, { command: 'scale', service: 'report', replicas: 5 });
    until(mesh, 45);
    expect(ticksOn(mesh.hosts)).toEqual([20, 20, 20]);
  });

  test('tasks of one host that time out together are all recorded as timed out', () => {
    const Mode = { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 2 } };
    const [mesh, h1] = withJob(1, jobSpec(EVERY_20, 'job:999', { Mode, timeout: 3 }));
    until(mesh, 35);
    expect(resultsOn(h1)).toEqual(['timed-out', 'timed-out']);
  });

  test('a tick that has passed during a pause does not run at its end', () => {
    const [mesh, h1] = withJob(1, jobSpec('17,20 * * * *', 'job:1'));
    commandOk(mesh, h1, { command: 'scale', service: 'report', replicas: 0 });
    until(mesh, 100);
    commandOk(mesh, h1, { command: 'scale', service: 'report', replicas: 1 });
    until(mesh, 205);
    expect(ticksOn(mesh.hosts)).toEqual([200]);
  });

  test('a global job that no host may run is a problem', () => {
    const nowhere = withTask({ Placement: { Constraints: ['node.labels.disk==ssd'] } });
    const [, h1] = withJob(1, jobSpec(YEARLY, 'job:1', { ...nowhere, Mode: { GlobalJob: {} } }));
    expect(problemsOn(h1)).toEqual(['job-failed: the job report cannot start']);
  });

  test('a run that does not begin is a problem after 15 minutes, also without a known reason', () => {
    const [mesh, h1] = withJob(1, jobSpec('* * * * *', 'job:1'), { image: () => ({ pullMs: 3_600_000 }) });
    until(mesh, 915);
    expect(problemsOn(h1)).toEqual([]);
    until(mesh, 925);
    expect(problemsOn(h1)).toEqual(['job-failed: the job report cannot start']);
  });

  test('a global job runs on each host', () => {
    const [mesh] = withJob(3, jobSpec(EVERY_20, 'job:1', { Mode: { GlobalJob: {} } }));
    until(mesh, 45);
    expect(mesh.hosts.map((host) => ticksOn([host]))).toEqual(mesh.hosts.map(() => [20, 40]));
  });

  test('a job stays with its volume, waits for it, and gets a changed secret', () => {
    const mesh = jobMesh(3);
    const h1 = hostOf(mesh, 1);
    const setSecret = (byte: number) => {
      const file = { kind: 'secret', name: 'key', bytes: Uint8Array.of(byte), isFolder: false } as const;
      return commandOk(mesh, h1, { command: 'setFile', file, stack: null }).result;
    };
    setSecret(1);
    const Mounts = [{ Type: 'volume', Source: 'dumps', Target: '/dumps' }];
    const Secrets = [{ File: { Name: 'key' }, SecretName: 'key' }];
    deploy(mesh, h1, jobSpec(EVERY_20, 'job:1', withTask({}, { Mounts, Secrets })));
    until(mesh, 25);
    expect(setSecret(2)).toMatchObject({ data: { updated: [{ service: 'report' }] } });
    const home = runnerOf(mesh);
    cutPower(home);
    until(mesh, 62);
    const other = mesh.hosts.find((host) => host !== home)!;
    expect(problemsOn(other)).toEqual(['waits-for-data: report.1 is waiting for its data']);
    powerOn(home);
    until(mesh, 78);
    expect([ticksOn(mesh.hosts), ticksOn([home])]).toEqual([
      [20, 60],
      [20, 60],
    ]);
  });
});

describe('other services and versions', () => {
  test('no service waits for a scheduled job, and the job waits for what it depends on', () => {
    const needing = (what: string) => ({ Labels: { [DEPENDS_ON_LABEL]: what } });
    const mesh = jobMesh(2);
    const h1 = hostOf(mesh, 1);
    const db = serviceSpec(
      'db',
      1,
      withTask({ Placement: { Constraints: ['node.labels.db==yes'] } }, { Image: 'web:1' }),
    );
    deploy(mesh, h1, db, jobSpec(EVERY_20, 'job:1', needing('db:service_started')));
    until(mesh, 22);
    deploy(mesh, h1, serviceSpec('web', 1, needing('report:service_completed_successfully')));
    until(mesh, 26);
    expect([idsOf(mesh).length, ticksOn(mesh.hosts)]).toEqual([1, []]);
    commandOk(mesh, h1, { command: 'setHostLabels', host: 'h2', set: { db: 'yes' }, remove: [] });
    until(mesh, 35);
    expect(ticksOn(mesh.hosts)).toEqual([20]);
  });

  test('a service that gets a schedule ends its tasks', () => {
    const [mesh, h1] = withJob(2, serviceSpec('report', 2));
    until(mesh, 22);
    expect(idsOf(mesh)).toHaveLength(2);
    deploy(mesh, h1, jobSpec(EVERY_20, 'job:1'));
    until(mesh, 35);
    expect(idsOf(mesh)).toEqual([]);
  });

  test('the state is as large after 60 runs as after 20, while one host is away', () => {
    const [mesh, h1] = withJob(3, jobSpec('*/2 * * * * *', 'job:0.2'));
    until(mesh, 21.5);
    cutPower(hostOf(mesh, 3));
    until(mesh, 51.5);
    const before = sizeOn(h1);
    until(mesh, 131.5);
    expect(ticksOn(mesh.hosts).length).toBeGreaterThan(55);
    expect(sizeOn(h1).rows).toBeLessThanOrEqual(before.rows + 2);
    expect(sizeOn(h1).bytes).toBeLessThan(before.bytes + 3_000);
  });
});

test("a deploy names the next run in the job's time zone", () => {
  const mesh = jobMesh(1);
  const spec = jobSpec('30 2 * * *', 'job:1');
  spec.TaskTemplate.ContainerSpec.Labels![TIMEZONE_LABEL] = 'Europe/Berlin';
  const { result } = commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [spec] });
  const [deployed] = (result?.ok ? result.data : []) as DeployResult[];
  addNextRunNote(stateOf(hostOf(mesh, 1)), deployed!);
  expect(deployed?.notes).toEqual(['report: next run at 2026-03-01 02:30 Europe/Berlin']);
});

test.each([
  ['is only information if a host can take the run', [], 1],
  ['is a warning if no host can run the run', ['node.hostname==nowhere'], 0],
])('the note on the next run %s', (_, Constraints, infos) => {
  const mesh = jobMesh(1);
  const spec = jobSpec('30 2 * * *', 'job:1');
  spec.TaskTemplate.Placement = { Constraints };
  const { result } = commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [spec] });
  const [deployed] = (result?.ok ? result.data : []) as DeployResult[];
  addNextRunNote(stateOf(hostOf(mesh, 1)), deployed!);
  expect(deployed?.findings?.at(-1)?.kind).toBe(infos > 0 ? 'next-run' : 'no-run');
  expect(deployed?.infoNotes ?? []).toHaveLength(infos);
});

test('a wrong schedule is refused in one line', () => {
  const mesh = jobMesh(1);
  const labelled = (Labels: object): ServiceSpec => ({
    ...jobSpec('', ''),
    ...withTask({}, { Image: 'job:1', Labels }),
  });
  const cases: [ServiceSpec, RegExp][] = [
    [
      jobSpec('61 * * * *', 'job:1'),
      /'61 \* \* \* \*' is not a cron expression \(Invalid value for minute: 61\)/,
    ],
    [jobSpec('2030-01-01T00:00:00', 'job:1'), /is not a cron expression/],
    [jobSpec('0 0 31 2 *', 'job:1'), /a date that does not exist/],
    [jobSpec(YEARLY, 'job:1', { timeout: 0 }), /shoal.timeout: expected a number of seconds/],
    [jobSpec(YEARLY, 'job:1', { Mode: { Replicated: { Replicas: 1 } } }), /needs the mode replicated-job/],
    [jobSpec(YEARLY, 'job:1', { Mode: { ReplicatedJob: { TotalCompletions: 51 } } }), /at most 50 tasks/],
    [
      jobSpec(YEARLY, 'job:1', { EndpointSpec: { Ports: [{ TargetPort: 80, PublishMode: 'host' }] } }),
      /cannot publish ports/,
    ],
    [labelled({ [SCHEDULE_LABEL]: YEARLY, [TIMEZONE_LABEL]: 'Mars/\nX' }), /^.*is not a time zone.*$/],
    [labelled({ [TIMEZONE_LABEL]: 'UTC' }), /needs the label shoal.schedule/],
    [serviceSpec('web', 1, { Labels: { [SCHEDULE_LABEL]: YEARLY } }), /put it under labels/],
  ];
  for (const [spec, message] of cases) {
    const answer = command(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [spec] });
    runFor(mesh, 100);
    expect(answer.result).toMatchObject({
      failure: { code: 'BAD_SPEC', message: expect.stringMatching(message) },
    });
  }
});
