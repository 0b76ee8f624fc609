/**
 * A Compose file means the same whatever things are called, whoever deploys it, and after an upgrade
 * (rules C67, C68).
 */

import { describe, expect, it } from 'vitest';
import type { ServiceDeployPlan } from '../../protocol/base/contract/results.ts';
import { DATA_RESET_PATTERN } from '../../protocol/base/formats/word-lists.ts';
import { dryRunDeploy } from '../../protocol/control/commands/dry-run.ts';
import { lastServiceEdit } from '../../protocol/model/services/last-edit.ts';
import { servicesForBackup } from '../../protocol/views/queries/backup.ts';
import { stackComposeFile } from '../../protocol/views/queries/stacks.ts';
import { renew } from '../../sim/faults/upgrade.ts';
import { runFor } from '../../sim/mesh/mesh.ts';
import { CI, deploying } from '../unit/mesh/users.ts';
import { draw, openProject, PLAIN, SEEDS, shapes, tellingNames } from './projects.ts';

const once = (isOn: boolean) => ({ job: { 'x-shoal': { once: isOn } } });
const OF_0_5 = { tooOld: ['h1'] };
const SILENT = { notes: [], shown: [] };

function upgrade({ mesh }: ReturnType<typeof openProject>): void {
  renew(mesh.hosts[0]!);
  runFor(mesh, 10_000);
}

describe.each(SEEDS)('with seed %i', (seed) => {
  const shape = draw(shapes, seed);
  const names = draw(tellingNames, seed);

  describe.each(['shoal', 'compose'] as const)('and the defaults of %s', (family) => {
    it('renaming changes nothing but names, except for a brake that says so', () => {
      const [plain, renamed] = [openProject(PLAIN), openProject(names)];
      const isBraked =
        family === 'shoal' && DATA_RESET_PATTERN.test(`${names.services[0]} ${names.scripts[0]}`);
      for (const [at, release] of [1, 1, 2].entries()) {
        const expected = plain.deploy(family, shape, release);
        const outcome = renamed.deploy(family, shape, release);
        if (isBraked && at > 0) {
          expect(outcome.job).toMatchObject({ starts: 0, notes: expect.arrayContaining(['skipped-job']) });
          outcome.job = expected.job;
        }
        expect(outcome).toEqual(expected);
      }
    });

    it('a job runs again for its bind mount only after one deploy has said that it can', () => {
      const unmounted = { ...shape, job: { ...shape.job, volumes: [] } };
      const unawaited = { ...shape, server: { ...shape.server, depends_on: {} } };
      for (const earlier of [[], [unmounted], [unawaited]]) {
        const { deploy } = openProject(names);
        const outcomes = [...earlier, shape, shape].map((one) => deploy(family, one, 1).job);
        const told = outcomes.map(({ shown }) => shown.includes('repeated-job'));
        expect(told).toEqual([...earlier.map(() => false), true, false]);
      }
    });

    it('a deployer gets what an admin gets, whichever command came before', () => {
      const [admin, deployer] = [undefined, CI].map((user) => {
        const { deploy } = openProject(PLAIN);
        deploy(seed % 2 ? 'shoal' : 'compose', shape, 1);
        return [1, 2].map((release) => deploy(family, shape, release, user));
      });
      expect(deployer).toEqual(admin);
      expect(admin).toMatchObject([
        { job: { starts: 1 }, server: { starts: 0 }, worker: { starts: 0 } },
        { job: { starts: 1 }, server: { overlaps: true }, worker: { starts: 1, overlaps: false } },
      ]);
    });

    it('a service that has finished never loops, until its file says `restart: always`', () => {
      const { deploy } = openProject(names);
      deploy('compose', { ...shape, task: {} }, 1);
      for (const task of [shape.task, { command: 'other' }])
        expect(deploy(family, { ...shape, task }, 1).task.starts).toBeLessThan(2);
      const task = { command: 'other', restart: 'always' };
      expect(deploy(family, { ...shape, task }, 1).task.starts).toBeGreaterThan(1);
    });

    it('a stack of 0.5 does after the upgrade what it does without it', () => {
      const [old, upgraded] = [openProject(names, OF_0_5), openProject(names, OF_0_5)];
      for (const { deploy } of [old, upgraded]) deploy(family, shape, 1);
      upgrade(upgraded);
      const steps = [[1, CI], [1], [2], [3, CI]] as const;
      const told = steps.flatMap(([release, user]) => {
        const expected = old.deploy(family, shape, release, user);
        const outcome = upgraded.deploy(family, shape, release, user);
        for (const role of ['job', 'server', 'worker'] as const)
          expect({ ...outcome[role], ...SILENT }, role).toEqual({ ...expected[role], ...SILENT });
        expect(outcome.task.result).toBe('unchanged');
        expect(outcome.task.starts > 0).toBe(expected.task.starts > 0);
        return Object.entries(outcome).flatMap(([role, { notes }]) =>
          notes.includes('kept-default') ? role : [],
        );
      });
      expect(told).toEqual([...new Set(told)]);
      expect(told).toEqual(expect.arrayContaining(['job', 'worker']));
    });
  });
});

it.each([
  ['compose', {}, true],
  ['compose', { restart: 'always' }, false],
  ['compose', { deploy: { replicas: 1 } }, false],
  ['compose', { image: 'task:fail-12' }, false],
  ['shoal', {}, false],
] as const)('with the defaults of %s, a service with %j runs only once: %s', (family, task, isOnce) => {
  expect(openProject(PLAIN).deploy(family, { task }, 1).task.starts === 1).toBe(isOnce);
});

it.each([true, false])('`once: %s` decides for both commands, in spite of the brake', (isOn) => {
  const { deploy } = openProject({ ...PLAIN, services: ['seed', 'bb', 'cc', 'dd'] });
  deploy('shoal', once(isOn), 1);
  for (const family of ['shoal', 'compose'] as const)
    expect(deploy(family, once(isOn), 1).job).toMatchObject({ starts: isOn ? 0 : 1, notes: [] });
});

it.each(['reset-db', 'reset_db', 'db_reset', 'resetDb', 'loadFixtures', 'drop_all', 'dropdb', 'dbreset'])(
  'the brake holds however the words of %s are joined',
  (script) => {
    const { deploy } = openProject({ ...PLAIN, scripts: [script, 'bb', 'cc', 'dd'] });
    deploy('shoal', {}, 1);
    expect(deploy('shoal', {}, 1).job).toMatchObject({ starts: 0, shown: ['skipped-job'] });
  },
);

it('a deploy that leaves a job out also says that it makes it repeat', () => {
  const { deploy, commandOf, state } = openProject(PLAIN);
  deploy('shoal', { server: { depends_on: {} } }, 1);
  const whole = commandOf('shoal', {}, 1);
  const part = { ...whole, services: whole.services.slice(1), alsoInFile: ['shop_aa'] };
  const [server] = dryRunDeploy(state(), part) as ServiceDeployPlan[];
  expect(server?.findings).toContainEqual(expect.objectContaining({ kind: 'repeated-job', level: 'note' }));
});

it('no deploy says that of a job which keeps the default of 0.5', () => {
  const project = openProject(PLAIN, OF_0_5);
  project.deploy('shoal', {}, 1);
  upgrade(project);
  for (const release of [1, 2])
    expect(project.deploy('shoal', {}, release).job.notes).not.toContain('repeated-job');
});

it('a migration that 0.5 has repeated in spite of such a word is still repeated', () => {
  const project = openProject({ ...PLAIN, scripts: ['migrate_and_clean', 'bb', 'cc', 'dd'] }, OF_0_5);
  project.deploy('shoal', {}, 1);
  upgrade(project);
  expect(project.deploy('shoal', {}, 1).job.starts).toBe(1);
});

const ROLLS_BACK = { deploy: { update_config: { failure_action: 'rollback' } } };
const FOLLOWS = { depends_on: { aa: { condition: 'service_completed_successfully', restart: true } } };

it.each([
  ['the job', 0, { job: ROLLS_BACK }],
  ['a follower with root access', 0, { worker: { ...ROLLS_BACK, ...FOLLOWS, privileged: true } }],
  ['an ordinary follower', 1, { worker: { ...ROLLS_BACK, ...FOLLOWS } }],
])("if %s may roll back, a deployer's deploy succeeds with %i runs of the job", (_, starts, shape) => {
  const { deploy } = openProject(PLAIN);
  deploy('shoal', shape, 1);
  const { job } = deploy('shoal', shape, 1, CI);
  expect([job.starts, job.notes.includes('skipped-job')]).toEqual([starts, starts === 0]);
});

it('storing the defaults of 0.5 is no edit of a service', () => {
  const project = openProject(PLAIN, OF_0_5);
  const { deploy, state } = project;
  const edits = () => [...state().services.values()].map((one) => lastServiceEdit(state().table, one));
  deploy('shoal', {}, 1);
  upgrade(project);
  const before = edits();
  deploy('shoal', {}, 1);
  expect(edits()).toEqual(before);
});

it('a deployer repeats only the stored definition of a job with a bind mount', () => {
  const { deploy, tried, commandOf } = openProject(PLAIN);
  deploy('shoal', {}, 1);
  expect(tried(commandOf('shoal', { job: { command: 'other' } }, 1))).toContain('shop_aa');
  deploy('shoal', once(true), 1);
  expect(tried(commandOf('shoal', once(false), 1))).toContain('shop_aa');
  expect(tried({ ...commandOf('shoal', once(true), 1), renew: true })).toContain('shop_aa');
});

it.each([
  [['migrate', 'cron', 'clock', 'dd'], 1, false, true],
  [['schema', 'web', 'scheduler', 'dd'], 0, true, false],
])('%j keep the answers of 0.5 until their file has others', (services, starts, server, worker) => {
  const project = openProject({ ...PLAIN, services }, OF_0_5);
  const { deploy, state } = project;
  deploy('compose', {}, 1);
  upgrade(project);
  const kept = { job: { starts }, server: { overlaps: server }, worker: { overlaps: worker } };
  expect(deploy('shoal', {}, 2)).toMatchObject(kept);
  expect(deploy('compose', {}, 2).task.notes).toContain('kept-default');
  for (const key of ['runs: ', 'restart: ', 'order: '])
    expect(stackComposeFile(state(), 'shop').kept?.join()).toContain(key);
  const ordered = (order: string) => ({ restart: 'always', deploy: { update_config: { order } } });
  const [first, last] = [ordered('start-first'), ordered('stop-first')];
  const written = deploy('shoal', { ...once(false), server: first, worker: last, task: last }, 3);
  expect(written).toMatchObject({
    job: { starts: 1 },
    server: { overlaps: true },
    worker: { overlaps: false },
  });
  expect(stackComposeFile(state(), 'shop').kept).toBeUndefined();
});

it.each([
  [OF_0_5, 0],
  [{}, 1],
])('a restore from a mesh with %j keeps the defaults of its services', (options, starts) => {
  const [source, target] = [openProject(PLAIN, options), openProject(PLAIN)];
  const none = { volumes: [] };
  const shape = { job: { volumes: ['/srv/sql:/in'] }, server: none, worker: none, task: none };
  source.deploy('shoal', shape, 1);
  const saved = servicesForBackup(source.state());
  const kept = saved.flatMap(({ name, keptDefaults }) => (keptDefaults ? [[name, keptDefaults]] : []));
  const specs = saved.map(({ spec }) => spec);
  expect(target.tell(deploying(null, specs, { exact: true, keptDefaults: Object.fromEntries(kept) }))).toBe(
    '',
  );
  runFor(target.mesh, 20_000);
  expect(target.deploy('shoal', shape, 1).job.starts).toBe(starts);
});

it.each([
  ['shoal', 1],
  ['compose', 0],
] as const)('with the defaults of %s, %i folder of dumps is not copied, and has a note', (family, braked) => {
  const names = { ...PLAIN, folders: ['aa', 'backups', 'export', 'dd'], files: Array(4).fill('all.sql') };
  const { files, notes } = openProject(names).load(family, {}, 1);
  expect(files).toHaveLength(3 - braked);
  expect(notes.filter(({ kind }) => kind === 'dumps')).toHaveLength(braked);
});
