/** The cases for what release 0.8.0 added to the stored data. They need a mesh without older members. */
import { expect } from 'vitest';
import type { ServiceDetail } from '../../../protocol/base/contract/api.ts';
import { type Host, on } from '../hosts.ts';
import { json } from './ask.ts';
import { tasksOf } from './compare.ts';
import { AGED_FILE } from './releases.ts';

const detailOf = async (host: Host, service: string): Promise<ServiceDetail> =>
  ((await json(host, `inspect ${service}`)).data as { object: ServiceDetail }).object;

/** The update of `shelf` is still paused and keeps its network, and a rollback undoes the rename too. */
export async function expectUnfinishedDeploy(host: Host): Promise<void> {
  const paused = { update: 'paused', kept: [{ kind: 'network', name: 'shelf_old' }] };
  await expect.poll(() => detailOf(host, 'shelf_web')).toMatchObject(paused);
  expect(await on(host, 'rollback', '--yes', 'shelf')).toMatchObject({ code: 0 });
  const tasks = async () =>
    tasksOf(await json(host, 'ps shelf')).map(({ name, image, state }) => `${name} ${image} ${state}`);
  await expect
    .poll(tasks)
    .toEqual([
      'shelf_db.1 shelf-db:1 running',
      'shelf_web.1 shelf:1 running',
      'shelf_worker.1 shelf-worker:1 running',
    ]);
}

/** 0.8 did not repeat these jobs, since they kept the defaults of 0.5. The upgrade step is this dry run. */
export async function expectRepeatedJobsNamed(host: Host): Promise<void> {
  const { code, out } = await on(host, 'deploy', '--dry-run', '-f', AGED_FILE, 'aged');
  const named = [...out.matchAll(/^(\S+): .*\n +runs again/gm)].map(([, service]) => service);
  expect([code, named], out).toEqual([0, ['aged_prepare', 'aged_unpack']]);
}
