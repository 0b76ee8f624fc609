/** Notes and advice about data that need neither a mesh with files nor an engine. */

import { expect, it } from 'vitest';
import { resticErrorMessage } from '../../agent/data/backups/failure.ts';
import { snapMountError } from '../../agent/drivers/engine/docker/confinement.ts';
import { foreignBackupNotes } from '../../cli/actions/deploy/follow.ts';
import type { Context } from '../../cli/connection/context.ts';
import type { DeployResult } from '../../protocol/base/contract/api.ts';
import { BACKUP_LABEL } from '../../protocol/base/formats/labels.ts';
import { running } from '../../sim/engine/engine.ts';
import { cutPower } from '../../sim/machine/host.ts';
import { command, commandOk, deploy, runFor, serviceSpec } from '../../sim/mesh/mesh.ts';
import { dataAdviceAt } from './mesh/advice.ts';
import { readyMesh } from './mesh/scenario.ts';

it('a first deploy names the backups of another mesh, and the command that restores them', async () => {
  const at = '2026-01-31T12:00:00Z';
  const plans = [{ name: 'blog', stack: 'blog', kind: 'stack', to: '/b', last: null }];
  const notesOf = (result: DeployResult['result'], foreign: object) => {
    const call = async (route: string) => ({ data: route === 'GET /backups' ? plans : foreign });
    const spec = serviceSpec('blog_db', 1, { Labels: { [BACKUP_LABEL]: '[]' } });
    const results = [{ service: 'blog_db', id: 'a', result, changed: [] }];
    return foreignBackupNotes({ call } as unknown as Context, 'blog', [spec], results);
  };
  expect(await notesOf('created', { count: 1, at })).toEqual([
    expect.stringMatching(`1 backup of blog from another mesh.*shoal restore blog --at ${at} --overwrite`),
  ]);
  expect(await notesOf('created', { count: 0, at: null })).toEqual([]);
  expect(await notesOf('updated', { count: 1, at })).toEqual([]);
});

it("restic's exit code for a wrong password is told in words", () => {
  const repository = { to: '/b', password: 'wrong', credentials: null };
  expect(resticErrorMessage('Fatal', 12, repository)).toBe('wrong password for the repository at /b');
});

it('Docker from snap is named with the path that it cannot mount, and with the way out', () => {
  expect(snapMountError('/srv/conf')).toMatch(
    /^Docker from snap cannot mount \/srv\/conf.*apt-get install docker\.io/,
  );
});

it('the removal of a host names the command that lets its task begin empty, and that command does so', () => {
  const mesh = readyMesh(2);
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  const spec = serviceSpec('db', 1, {
    EndpointSpec: {},
    TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts } },
  });
  deploy(mesh, mesh.hosts[0]!, spec);
  runFor(mesh, 10_000);
  const home = mesh.hosts.find(({ engine }) => running(engine).length > 0)!;
  const other = mesh.hosts.find((host) => host !== home)!;
  cutPower(home);
  runFor(mesh, 30_000);

  const removal = command(mesh, other, { command: 'removeHost', host: home.name });
  runFor(mesh, 4_000);
  const advice = `\`shoal volume forget data --host ${home.name}\` lets its task start empty`;
  expect(JSON.stringify(removal.result)).toContain(advice);
  expect(dataAdviceAt(other)).toContain(advice);
  commandOk(mesh, other, { command: 'forgetVolume', volume: 'data', host: home.name });
  runFor(mesh, 10_000);
  expect(running(other.engine)).toHaveLength(1);
});
