/** The duty of backups in virtual time. test/long/data/scheduled-backups.test.ts has restic itself. */
import { describe, expect, it } from 'vitest';
import type { BackupSettings } from '../../../../protocol/base/contract/backups.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL, STANDBY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import type { BackupAction } from '../../../../protocol/control/duties/types/backup.ts';
import { unusedFileVersions } from '../../../../protocol/model/objects/files/needed.ts';
import { absentVolumes, backupParts } from '../../../../protocol/views/backups/contents.ts';
import { backupInfo } from '../../../../protocol/views/backups/info.ts';
import { backupPlans, checkedRepositoryOf } from '../../../../protocol/views/backups/plans.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { exposedSecretWarnings } from '../../../../protocol/views/queries/exposed.ts';
import { serviceTasks } from '../../../../protocol/views/queries/tasks.ts';
import { running, sicken } from '../../../../sim/engine/engine.ts';
import type { Host } from '../../../../sim/machine/host.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import {
  alive,
  command,
  commandOk,
  type Mesh,
  runFor,
  runUntilTrue,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { ofKind, told } from '../findings.ts';
import { atRest, readyMesh } from '../scenario.ts';

const SETTINGS = { to: '/mnt/b', schedule: '*/20 * * * * *', password: 'shop_pass' };
const DATA = { Type: 'volume', Source: 'shop_data', Target: '/data' };

const db = (settings: Partial<BackupSettings> = {}): ServiceSpec => ({
  Name: 'shop_db',
  Labels: { [BACKUP_LABEL]: JSON.stringify([{ ...SETTINGS, ...settings }]) },
  TaskTemplate: {
    ContainerSpec: { Image: 'db', Mounts: [DATA] },
    Placement: { MaxReplicas: 1 },
  },
  Mode: { Replicated: { Replicas: 2 } },
});

const deployOf = (spec: ServiceSpec): Command => ({
  command: 'deploy',
  stack: 'shop',
  services: [spec],
  files: [{ kind: 'secret', name: 'shop_pass', bytes: new TextEncoder().encode('häsh'), isFolder: false }],
});

function refusalOf(mesh: Mesh, order: Command): string | undefined {
  const answer = command(mesh, alive(mesh)[0]!, order);
  runFor(mesh, 100);
  return answer.result?.ok === false ? told(answer.result) : undefined;
}

function shop(settings: Partial<BackupSettings> = {}) {
  const mesh = readyMesh(3);
  const store = { isDown: false, tries: [] as { host: Host; action: BackupAction }[] };
  mesh.world.outside.acts['backup'] = (host, action: BackupAction) => {
    store.tries.push({ host, action });
    if (store.isDown) return { ok: false, error: 'connection refused', retryAfterMs: 60_000 };
    const backups = [{ id: 'a', at: action.at }];
    return {
      ok: true,
      result: { id: 'a', pauseMs: 1, bytes: 2, addedBytes: 3, warning: null, deleted: [], backups },
    };
  };
  mesh.world.outside.acts['repository'] = () => ({ ok: true, result: { error: null } });
  const state = () => stateOf(alive(mesh)[0]!);
  const plan = () => backupPlans(state())[0]!;
  const info = () => backupInfo(state(), plan());
  const until = (isSo: () => boolean) => runUntilTrue(mesh, 180_000, isSo, () => JSON.stringify(info()));
  const give = (order: Command) => commandOk(mesh, alive(mesh)[0]!, order);
  const ask = (id: string) =>
    give({
      command: 'putObject',
      type: 'backup-request',
      name: 'shop',
      value: { id, plan: plan().id, mayInit: false },
    });
  give(deployOf(db(settings)));
  until(() => info().volumes.length === 2 && info().trial?.state === 'ok');
  return { mesh, store, state, plan, info, until, give, ask };
}

describe('backups on a schedule', () => {
  it('come once for each tick, also after their host has died', () => {
    const { mesh, store, info, until } = shop();
    until(() => store.tries.length === 2);
    runFor(mesh, 2_000);
    cutPower(store.tries[1]!.host);
    until(() => store.tries.length === 4);
    const ticks = store.tries.map(({ action }) => Math.floor(action.at / 20_000));
    expect(ticks.map((tick) => tick - ticks[0]!)).toEqual([0, 1, 2, 3]);
    until(() => info().state === 'ok');
  });

  it('are an alert once the last success is too old, and a request does not wait for the pause after a failure', () => {
    const { mesh, store, state, info, until, ask } = shop();
    const late = () => listProblems(state()).filter(({ kind }) => kind === 'backup-late');
    until(() => info().state === 'ok');
    store.isDown = true;
    until(() => info().state === 'failed');
    expect(late()).toEqual([]);
    until(() => late().length === 1 && store.tries.length === 3);
    runFor(mesh, 2_000);
    expect(late()).toMatchObject([{ subject: { name: 'shop' }, cause: 'connection refused' }]);
    store.isDown = false;
    ask('1');
    runFor(mesh, 4_000);
    expect([info().state, late()]).toEqual(['ok', []]);
  });

  it('rest between ticks, keep their secret, and name a volume that is away', () => {
    const { mesh, store, state, plan, info, until, ask } = shop({ schedule: '0 0 29 2 *', before: 'sync' });
    atRest(mesh, 30_000);
    expect([info().state, store.tries]).toEqual(['new', []]);
    expect(unusedFileVersions(state())).toEqual([]);
    expect(checkedRepositoryOf(state(), plan())).toMatchObject({ password: 'häsh' });
    const refused = refusalOf(mesh, { command: 'removeFile', kind: 'secret', name: 'shop_pass' });
    expect(refused).toContain('shop_db uses secret shop_pass');
    ask('1');
    until(() => info().state === 'ok');
    atRest(mesh, 30_000);
    expect(store.tries).toHaveLength(1);
    const parts = backupParts(state(), plan());
    const one = (name: string) => ({ volumes: [name], commands: [{ before: 'sync' }] });
    expect(parts).toMatchObject([one('shop_data'), one('shop_data.2')]);
    cutPower(mesh.hosts.find((host) => stateOf(host).self === Object(parts[1]).host)!);
    until(() => /^shop_data\.2 is on \S+, whose state is/.test(absentVolumes(state(), plan())[0]?.why ?? ''));
    expect(backupParts(state(), plan())).toMatchObject([one('shop_data')]);
  });

  it('read a standby, unless it is rare, the repository is a folder, or commands must enclose the pause', () => {
    const { mesh, state, plan, until, give } = shop({ schedule: '0 0 29 2 *' });
    const s3 = { to: 's3:store.test/bucket', credentials: 'shop_pass', schedule: '0 0 29 2 *' };
    const deploy = (settings: Partial<BackupSettings>, every = '2s') => {
      const spec = db(settings);
      give(
        deployOf({
          ...spec,
          Labels: { ...spec.Labels, [STANDBY_LABEL]: `shop_data:copies=1,every=${every}` },
        }),
      );
      runFor(mesh, 10_000);
    };
    const standbyHosts = () =>
      [backupParts(state(), plan())].flat().map((part) => Object(part).standby?.host);
    deploy(s3);
    until(() => standbyHosts().every(Boolean));
    for (const [settings, every] of [[{}], [{ ...s3, before: 'sync' }], [s3, '1h']] as const) {
      deploy(settings, every);
      expect(standbyHosts()).toEqual([undefined, undefined]);
    }
  });

  it('name the system paths that they leave out', () => {
    const { info, give } = shop();
    const spec = db();
    const paths = ['/etc/letsencrypt', '/etc/localtime', '/var/run/docker.sock'];
    const binds = paths.map((Source) => ({ Type: 'bind', Source, Target: Source }));
    const Mounts = [DATA, ...binds];
    const change = deployOf({ ...spec, TaskTemplate: { ContainerSpec: { Image: 'db', Mounts } } });
    give({ ...change, confirm: 'all' });
    expect(info().leftOut).toEqual([
      { name: '/etc/letsencrypt', why: expect.stringContaining('system path') },
    ]);
  });

  it('are refused with wrong settings', () => {
    const mesh = readyMesh(1);
    const wrong: [object, string][] = [
      [{ password: 'other' }, '`shoal secret set --standalone other FILE`'],
      [{ schedule: 'daily' }, 'cron'],
      [{ kep: { last: 1 } }, 'backup setting'],
      [{ keep: {} }, '`keep` has no rule'],
      [{ volume: 'shop_other' }, 'not mount'],
      [{ to: 's3:there/bucket' }, 'need `credentials`'],
    ];
    for (const [settings, message] of wrong)
      expect(refusalOf(mesh, deployOf(db(settings)))).toMatch(ofKind('backup-settings', message));
  });
});

it('runs the commands of a backup in a task that has turned unhealthy', () => {
  const mesh = readyMesh(1);
  const host = alive(mesh)[0]!;
  const spec = db({ before: 'dump', schedule: '0 3 1 6 *' });
  spec.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'], Interval: 3e9 };
  spec.TaskTemplate.Placement = {};
  commandOk(mesh, host, deployOf(spec));
  runFor(mesh, 20_000);
  for (const { name } of running(host.engine)) sicken(host.engine, name);
  runFor(mesh, 5_000);
  const state = stateOf(host);
  const plan = backupPlans(state)[0]!;
  expect(serviceTasks(state, plan.members[0]!.service).map((task) => task.state)).toEqual([
    'unhealthy',
    'unhealthy',
  ]);
  expect(backupParts(state, plan)).toMatchObject([{ commands: [{ before: 'dump' }, { before: 'dump' }] }]);
});

it('advises to change an exposed backup password in the repository first', () => {
  const { state, give } = shop();
  give({ command: 'removeHost', host: 'h3', force: true });
  expect(exposedSecretWarnings(state())).toEqual([
    expect.stringMatching(/restic key passwd.*then run `shoal secret set shop_pass`/),
  ]);
});
