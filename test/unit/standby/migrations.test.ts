/** Migrations go with the data: a sync follows them, and only a failover repeats them (rules J9, J10). */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import {
  planKeepFailover,
  planUndoFailover,
} from '../../../protocol/control/commands/volumes/after-failover.ts';
import { recordedFailovers } from '../../../protocol/model/volumes/aside.ts';
import { failoverProgress } from '../../../protocol/views/queries/failover.ts';
import { jobsAfterDataLoss } from '../../../protocol/views/queries/lost-jobs.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { running } from '../../../sim/engine/engine.ts';
import { boot, cutPower, type Host } from '../../../sim/machine/host.ts';
import { commandOk, runFor, runUntilTrue, stateOf } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { fixesText } from '../mesh/advice.ts';
import { release, service } from '../mesh/releases.ts';
import { readyMesh } from '../mesh/scenario.ts';
import { shutDown } from '../mesh/shutdown.ts';
import { asideOn, FENCED, problemsAt } from './story.ts';

const DONE = 'service_completed_successfully';
const NONE = { repeating: [], repeated: [], failed: [], named: [] };

function job(name: string, version: number, dependsOn?: string): ServiceSpec {
  const spec = service(`m_${name}:job${version}`, 1, dependsOn);
  spec.TaskTemplate.RestartPolicy = { Condition: 'none' };
  return spec;
}

function stack(version: number, everyMs: number): ServiceSpec[] {
  const db = withStandbys('m_db', ['data'], { ...FENCED, everyMs }, { image: 'db:1' });
  db.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'] };
  return [
    db,
    job('migrate', version, 'm_db:service_healthy'),
    job('seed', version, `m_migrate:${DONE}`),
    job('import', version, 'm_db:service_healthy'),
    job('assets', version),
    service(`m_web:${version}`, 1, `m_seed:${DONE},m_assets:${DONE}`),
  ];
}

/** Deploys two releases. `starts` lists the containers of the database and the jobs that start after that. */
function migrated({ everyMs = 300_000, seed = 1 } = {}) {
  const ending = { exitMs: 2_000, exitCode: 0, lastLine: 'no such table' };
  const mesh = readyMesh(3, {
    seed,
    image: (name) => (name.includes(':job') ? ending : { healthyMs: 6_000 }),
  });
  release(mesh, mesh.hosts[0]!, stack(1, everyMs), undefined, 'm');
  runFor(mesh, 30_000);
  release(mesh, mesh.hosts[0]!, stack(2, everyMs), undefined, 'm');
  runFor(mesh, 15_000);
  const primary = mesh.hosts.find(({ engine }) => engine.volumes.has('data'))!;
  const standbyHost = mesh.hosts.find(({ engine }) => engine.standbys.has('data'))!;
  const starts: { name: string; beside: string[] }[] = [];
  const unready = (): string[] =>
    mesh.hosts
      .flatMap(({ engine }) => running(engine))
      .filter(({ name, health }) => health === 'starting' || name.startsWith('m_migrate'))
      .map(({ name }) => name);
  for (const host of mesh.hosts)
    host.tap = {
      persist: () => undefined,
      engine(op) {
        const name = op.op === 'start' && op.container.name.split('.')[0];
        if (name && name !== 'm_web') starts.push({ name, beside: unready() });
      },
    };
  const jobStarts = () => starts.map(({ name }) => name).filter((name) => name !== 'm_db');
  const failOver = (): void => {
    cutPower(primary);
    runUntilTrue(mesh, 60_000, () => standbyHost.engine.volumes.has('data'));
  };
  return { mesh, primary, standbyHost, ending, starts, jobStarts, failOver };
}

function told(host: Host) {
  const [last] = recordedFailovers(stateOf(host)).toSorted((a, b) => b.stamp - a.stamp);
  const jobs = jobsAfterDataLoss(stateOf(host), {
    volumes: ['data'],
    since: last!.since,
    stamp: last!.stamp,
  });
  return { ...jobs, named: jobs.named.map(({ job }) => job) };
}

function tasksAt(host: Host, name: string) {
  const found = [...stateOf(host).services.values()].find((one) => one.name === name);
  return serviceTasks(stateOf(host), found!);
}

it('syncs as soon as an awaited job has ended', () => {
  const { standbyHost } = migrated();
  const endedAt = Date.parse(tasksAt(standbyHost, 'm_seed')[0]!.since!);
  expect(standbyHost.engine.standbys.get('data')?.copy.takenAt).toBeGreaterThanOrEqual(endedAt);
});

it.each([1, 2, 3, 4])('repeats the migrations once and in order, and names other jobs (seed %i)', (seed) => {
  const { mesh, primary, standbyHost, starts, failOver } = migrated({ seed });
  failOver();
  const named = ['m_assets', 'm_import'];
  expect(told(standbyHost)).toEqual({ ...NONE, repeating: ['m_migrate', 'm_seed'], named });
  expect(tasksAt(standbyHost, 'm_migrate')).toMatchObject([
    { state: 'pending', message: expect.stringContaining('m_db') },
  ]);
  // The former primary returns with its old records: before, during or after the new runs.
  runFor(mesh, (seed - 1) * 5_000);
  boot(primary);
  runFor(mesh, 40_000);
  const results = release(mesh, standbyHost, stack(2, 300_000), undefined, 'm');
  expect(results.filter(({ result }) => result !== 'unchanged')).toEqual([]);
  expect(starts.map(({ name }) => name)).toEqual(['m_db', 'm_migrate', 'm_seed']);
  expect(starts.flatMap(({ beside }) => beside)).toEqual([]);
  expect(told(primary)).toEqual({ ...NONE, repeated: ['m_migrate', 'm_seed'], named });
  expect(tasksAt(primary, 'm_migrate')).toMatchObject([{ state: 'finished' }]);
});

it('names a job with `runs: once`, and does not repeat it', () => {
  const { mesh, standbyHost, jobStarts, failOver } = migrated();
  const specs = stack(2, 300_000);
  const seed = specs.find(({ Name }) => Name === 'm_seed')!;
  seed.Labels = { ...seed.Labels, 'shoal.runs': 'once' };
  release(mesh, standbyHost, specs, undefined, 'm');
  runFor(mesh, 2_000);
  failOver();
  runFor(mesh, 40_000);
  expect(jobStarts()).toEqual(['m_migrate']);
  expect(told(standbyHost).named).toContain('m_seed');
});

it('repeats nothing if the standby is a minute younger than the jobs', () => {
  const { mesh, standbyHost, jobStarts, failOver } = migrated({ everyMs: 10_000 });
  runFor(mesh, 70_000);
  failOver();
  runFor(mesh, 20_000);
  expect([jobStarts(), told(standbyHost)]).toEqual([[], NONE]);
});

it('tells the last line of a repeated job that fails', () => {
  const { mesh, standbyHost, ending, jobStarts, failOver } = migrated();
  ending.exitCode = 1;
  failOver();
  runFor(mesh, 30_000);
  expect(jobStarts()).toEqual(['m_migrate']);
  expect(told(standbyHost).failed).toEqual([
    {
      job: 'm_migrate',
      why: expect.stringContaining('no such table'),
      command: 'shoal update --force m_migrate',
    },
  ]);
});

it('makes the incident critical while a repeated job has failed', () => {
  const { mesh, standbyHost, ending, failOver } = migrated();
  ending.exitCode = 1;
  failOver();
  expect(problemsAt(standbyHost, 'taken-over')).toMatchObject([{ severity: 'warning' }]);
  runFor(mesh, 30_000);
  const cause = expect.stringMatching(/`shoal update --force m_migrate`.*no such table/);
  expect(problemsAt(standbyHost, 'taken-over')).toMatchObject([{ severity: 'critical', cause }]);
  expect(failoverProgress(stateOf(standbyHost), 'm')).toMatchObject({ hasFailed: true, waitsFor: cause });
  ending.exitCode = 0;
  release(mesh, standbyHost, stack(3, 300_000), undefined, 'm');
  runFor(mesh, 20_000);
  expect(problemsAt(standbyHost, 'taken-over')).toMatchObject([{ severity: 'warning' }]);
});

describe('an undo that loses a migration', () => {
  const COMMAND = expect.stringContaining('`shoal update --force m_migrate`');
  const LOST = ['m_import', 'm_migrate', 'm_seed'];
  const reported = (host: Host) =>
    problemsAt(host, 'job-undone')
      .map(({ subject }) => subject.name)
      .sort();

  function undone() {
    const all = migrated();
    const { mesh, primary, standbyHost, starts, failOver } = all;
    failOver();
    boot(primary);
    runFor(mesh, 30_000);
    release(mesh, standbyHost, stack(3, 300_000), undefined, 'm');
    runFor(mesh, 20_000);
    expect(planUndoFailover(stateOf(standbyHost), 'm')).toMatchObject({ plan: { cost: COMMAND } });
    expect(volumeInfo(stateOf(standbyHost), asideOn(primary)[0]!).revert?.warnings).toContainEqual(COMMAND);
    starts.length = 0;
    commandOk(mesh, standbyHost, { command: 'undoFailover', stack: 'm', isForced: false });
    runFor(mesh, 25_000);
    expect(reported(primary)).toEqual(LOST);
    return all;
  }

  it('is reported until the job has run, and a restart of the application changes nothing', () => {
    const { mesh, primary, jobStarts } = undone();
    const specs = stack(3, 300_000);
    function force(name: string): void {
      specs.find(({ Name }) => Name === name)!.TaskTemplate.ForceUpdate = 1;
      release(mesh, primary, structuredClone(specs), undefined, 'm');
      runFor(mesh, 20_000);
    }
    force('m_web');
    expect(problemsAt(primary, 'job-undone').map(fixesText)).toContainEqual(COMMAND);
    force('m_migrate');
    expect([jobStarts(), reported(primary)]).toEqual([['m_migrate'], ['m_import', 'm_seed']]);
  });

  it('is not repeated by the next failover, whose --delete spares what the undo has set aside', () => {
    const { mesh, primary, standbyHost, jobStarts } = undone();
    cutPower(primary);
    runFor(mesh, 60_000);
    boot(primary);
    runFor(mesh, 20_000);
    expect([jobStarts(), reported(standbyHost)]).toEqual([[], LOST]);
    const period = expect.stringMatching(/^the writes from .* UTC to .* UTC$/);
    expect(planKeepFailover(stateOf(standbyHost), 'm')).toMatchObject({
      setAsideWrites: [period],
      notes: expect.arrayContaining([expect.stringContaining('shoal volume rm')]),
    });
  });

  it('is over after a rollback of the service that awaits the job', () => {
    const { mesh, primary } = undone();
    commandOk(mesh, primary, { command: 'rollback', service: 'm_web' });
    runFor(mesh, 5_000);
    expect(reported(primary)).toEqual(['m_import']);
  });

  it('is over once the newer data is back', () => {
    const { mesh, standbyHost } = undone();
    commandOk(mesh, standbyHost, {
      command: 'revertVolume',
      volume: asideOn(standbyHost).at(-1)!,
      confirm: 'all',
    });
    expect(reported(standbyHost)).toEqual([]);
  });
});

it('compares the standby settings of a release that still waits for its migration', () => {
  const { mesh, primary } = migrated();
  function notesOf(version: number, dbMs: number, webMs: number): string {
    const specs = stack(version, dbMs);
    const web = withStandbys(
      'm_web',
      ['uploads'],
      { ...FENCED, everyMs: webMs },
      { image: `web:${version}` },
    );
    web.Labels = { ...specs.pop()!.Labels, ...web.Labels };
    const results = release(mesh, primary, [...specs, web], undefined, 'm');
    runFor(mesh, 20_000);
    return results.flatMap(({ notes = [] }) => notes).join();
  }
  notesOf(3, 300_000, 300_000);
  expect(notesOf(4, 30_000, 30_000)).not.toContain('their settings differ');
  expect(notesOf(5, 30_000, 60_000)).toContain('their settings differ');
});

it('repeats nothing after an undo', () => {
  const { mesh, primary, standbyHost, jobStarts, failOver } = migrated();
  failOver();
  boot(primary);
  runFor(mesh, 30_000);
  commandOk(mesh, standbyHost, { command: 'revertVolume', volume: asideOn(primary)[0]!, confirm: 'all' });
  runFor(mesh, 40_000);
  expect(jobStarts()).toEqual(['m_migrate', 'm_seed']);
  expect(told(standbyHost)).toEqual({ ...NONE, named: expect.arrayContaining(['m_migrate']) });
  // The previous primary has the work of the first runs.
  expect(problemsAt(standbyHost, 'job-undone')).toEqual([]);
});

it('repeats nothing after a restore, though a failover has just asked for it', () => {
  const { mesh, standbyHost, jobStarts, failOver } = migrated();
  failOver();
  commandOk(mesh, standbyHost, { command: 'volumeAside', volume: 'data-aside-20260301-140500', of: 'data' });
  runFor(mesh, 30_000);
  expect(jobStarts()).toEqual([]);
  expect(tasksAt(standbyHost, 'm_migrate')).toMatchObject([{ state: 'finished' }]);
  expect(jobsAfterDataLoss(stateOf(standbyHost), { volumes: ['data'], since: 0 }).named).toHaveLength(4);
});

it('does not repeat the migrations of a release that was rolled back', () => {
  const { mesh, standbyHost, jobStarts, failOver } = migrated();
  commandOk(mesh, standbyHost, { command: 'rollback', service: 'm_web' });
  runFor(mesh, 5_000);
  failOver();
  runFor(mesh, 30_000);
  expect(jobStarts()).toEqual([]);
  expect(told(standbyHost).named).toContain('m_migrate');
});

it('a failover after an orderly shutdown repeats no job', () => {
  const { mesh, primary, standbyHost, starts } = migrated();
  shutDown(mesh, primary);
  runFor(mesh, 90_000);
  expect(standbyHost.engine.volumes.has('data')).toBe(true);
  expect(starts.map(({ name }) => name)).toEqual(['m_db']);
});
