/**
 * Which changes take a backup first, and what they tell, with real agents on a fake restic (rules G14, G15).
 */

import { expect, it } from 'vitest';
import { BACKUP_MANIFEST_PATH } from '../../../agent/data/backups/layout.ts';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import type { DeployResult, ServiceVersionInfo } from '../../../protocol/base/contract/results.ts';
import type { StackDeployInfo } from '../../../protocol/base/contract/stacks.ts';
import { DEPENDS_ON_LABEL } from '../../../protocol/base/formats/labels.ts';
import { fixText } from '../../../protocol/base/words/fixes.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import type { Order } from './ask.ts';
import { from, service } from './crm.ts';
import { endContainer } from './fakes/engine.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play } from './mesh.ts';
import { DEPLOYER, deployOf, NEVER, OWN, releasingMesh, restoreTimeIn, send, updateOf } from './releasing.ts';

fakeMachine();

const ON = { beforeRelease: true };
const planOf = (order: Order): Order => ({ ...order, route: 'POST /deploy/plan' });
const skipping = (order: Order): Order => ({ ...order, query: { noBackup: 'true' } });

async function deployed(own: object | undefined, first = deployOf('v1', own)) {
  const mesh = await releasingMesh(1);
  expect(await mesh.release(first)).toMatchObject({ end: 'done', backups: 0 });
  const history = () =>
    mesh.order<StackDeployInfo[]>('GET /stacks/:stack/history', undefined, { stack: 'crm' });
  return { ...mesh, history };
}

it('takes a backup for other containers or a job that runs again, and for nothing else', async () => {
  const afterDb = { [DEPENDS_ON_LABEL]: 'crm_db:service_started:restart' };
  const seed = service('crm_seed', 'v1', [], {}, afterDb);
  seed.Mode = { ReplicatedJob: { TotalCompletions: 1 } };
  const { release } = await deployed(ON, deployOf('v1', ON, [seed]));
  const params = { service: 'crm_app' };
  const changes: [string, Order, number][] = [
    ['the same file', deployOf('v1', ON), 0],
    ['a variable', updateOf('crm_app', { envAdd: ['A=1'] }), 1],
    ['a variable, with a restart', updateOf('crm_app', { envAdd: ['A=2'], force: true }), 1],
    ['the same variable', updateOf('crm_app', { envAdd: ['A=2'] }), 0],
    ['a restart', updateOf('crm_app', { force: true }), 0],
    ['an image', updateOf('crm_app', { image: 'app:2' }), 1],
    ['a rollback', { route: 'POST /services/:service/rollback', params }, 0],
    ['scaling', { route: 'POST /services/:service/scale', params, body: { replicas: 2 } }, 0],
    ['a job', updateOf('crm_migrate', { force: true }), 1],
    ['a job that restarts with the database', updateOf('crm_db', { force: true }), 1],
    ['a new service', deployOf('v1', ON, [service('crm_report', 'v1', [])]), 1],
  ];
  for (const [what, order, backups] of changes)
    expect(await release(order), what).toMatchObject({ end: 'done', backups });
});

it('changes nothing while the repository is broken, unless an admin skips the backup', async () => {
  const { bed, release, running, history } = await deployed(ON);
  bed.repository.isReadOnly = true;
  const failed = await release({ ...deployOf('v2', ON), user: DEPLOYER });
  expect(failed.said).toMatch(/^the backup of crm failed.*restic.*crm is unchanged.*--no-backup$/);
  for (const order of [skipping(deployOf('v2', ON)), deployOf('v2', {})])
    expect(await release({ ...order, user: DEPLOYER })).toMatchObject({
      said: expect.stringContaining('ci may not'),
      backups: 0,
    });
  expect(running()).toEqual(['crm_app v1', 'crm_db v1']);
  expect((await release(skipping(deployOf('v2', ON)))).said).toContain('without a new backup');
  expect(running()).toEqual(['crm_app v2', 'crm_db v1']);
  expect((await history())[0]).toMatchObject({ number: 2, restore: undefined });
});

it('announces the backup in a plan, gives the age of the last one without the setting, and covers the deploy that adds it', async () => {
  const { bed, release, backUp } = await deployed({});
  expect((await release(planOf(deployOf('v2', {})))).said).toContain('runs again, and it has no backup yet');
  await backUp('crm');
  await play(bed, 160_000);
  expect((await release(planOf(deployOf('v2', {})))).said).toContain('its last backup is 3 minutes old');
  expect(await release(deployOf('v2', {}))).toMatchObject({
    backups: 0,
    said: expect.not.stringContaining('last backup'),
  });
  const planned = await release(planOf(deployOf('v3', ON)));
  expect(planned).toMatchObject({ backups: 0, said: expect.stringContaining('crm is backed up before') });
  expect(restoreTimeIn((await release(deployOf('v3', ON))).said)).toBeDefined();
});

it.each([
  ['its own', ON],
  ["the mesh's", undefined],
])('asks before a removed stack returns to its data without the backup of %s setting', async (_, own) => {
  const { release, order } = await releasingMesh(1);
  const warning = 'crm would start on its existing data without the backup';
  const questions = async (wanted: Order) => {
    const results = await order<DeployResult[]>(wanted.route, wanted.body);
    return results.flatMap(({ findings = [] }) => findings).filter(({ level }) => level === 'ask');
  };
  if (!own) await order('POST /backups', { repository: from, schedule: NEVER, ...ON });
  expect((await release(deployOf('v1', own))).said).not.toContain(warning);
  expect(await questions(planOf(deployOf('v2', own)))).toEqual([]);
  await release({ route: 'DELETE /stacks/:stack', params: { stack: 'crm' } });
  expect(await questions(planOf(deployOf('v2', own)))).toMatchObject([{ kind: 'skipped-backup' }]);
  expect(await questions(planOf(deployOf('v2', {})))).toEqual([]);
  expect((await release(skipping(planOf(deployOf('v2', own))))).said).not.toContain(warning);
  const said = expect.stringContaining(warning);
  expect(await release(deployOf('v2', own))).toMatchObject({ end: 'failed', said });
  const confirmed = { ...deployOf('v2', own), query: { confirm: 'all' } };
  expect(await release(confirmed)).toMatchObject({ end: 'done', said });
});

it('names the former address if the release moves the backups', async () => {
  const { release, history } = await deployed(ON);
  const { said } = await release(deployOf('v2', { ...ON, to: 's3:s3.test/new' }));
  expect(said).toContain(`--overwrite --from ${OWN.to}\``);
  expect(said).toContain(fixText((await history())[0]!.restore!));
});

it('names one restore in the deploy and both histories, and after a failed fix still the one from before the damage', async () => {
  const { release, order, history, state } = await deployed(ON);
  const lastFixes = () =>
    listProblems(state())
      .filter(({ subject }) => subject.name === 'crm_migrate')
      .map(({ fixes }) => fixes?.at(-1));
  await release(deployOf('v2', ON));
  const { said } = await release(deployOf('bad', ON));
  const afterDamage = lastFixes();
  const second = await release(deployOf('bad-fix', ON));
  const [fix, damage, , first] = (await history()).map(({ restore }) => restore);
  expect(said).toContain(fixText(damage!));
  expect(damage?.loses).toMatch(/^all writes to crm_db, crm_uploads since \S+Z$/);
  expect(fix).not.toEqual(damage);
  expect(second.said.match(/(?<=`)shoal restore [^`]+/g)).toEqual([fix!.command, damage!.command]);
  expect(first).toBeUndefined();
  // The job has failed, and its update has stopped.
  for (const fixes of [afterDamage, lastFixes()]) expect(fixes).toEqual([damage, damage]);
  const params = { service: 'crm_migrate' };
  const versions = await order<ServiceVersionInfo[]>('GET /services/:service/history', undefined, params);
  expect(versions.find(({ image }) => image === 'app:bad')?.restore).toEqual(damage);
});

it('offers no earlier restore for a failed migration because another job has long been failing', async () => {
  const report = service('crm_report', 'v1', [], { RestartPolicy: { Condition: 'none' } });
  const { bed, release, history, state } = await deployed(ON);
  const { onStart } = bed;
  bed.onStart = (machine, container) => {
    onStart?.(machine, container);
    if (container.labels['run'] !== 'crm_report v1') return;
    endContainer(container);
    container.seen.exitCode = 1;
  };
  await release(deployOf('v2', ON, [report]));
  await release(deployOf('bad', ON, [report]));
  const problem = listProblems(state()).find(({ subject }) => subject.name === 'crm_migrate');
  expect(problem?.fixes?.at(-1)).toEqual((await history())[0]!.restore);
});

it('takes another backup if a restore has replaced the data of the last one', async () => {
  const { release, order, backUp, restore } = await deployed(ON);
  await backUp('crm');
  const [info] = await order<BackupInfo[]>('GET /backups');
  await order('POST /backups/:name/before-release', undefined, { name: 'crm' });
  await restore('crm', { atMs: Date.parse(info!.backups[0]!.at), overwrite: true });
  expect(await release(deployOf('v2', ON))).toMatchObject({ end: 'done', backups: 1 });
});

it('restores the printed backup although a slow clock has dated the data of the next one before it', async () => {
  const { bed, release, restore, running } = await deployed(ON);
  const atMs = restoreTimeIn((await release(deployOf('v2', ON))).said);
  await release(deployOf('v3', ON));
  const next = bed.repository.snapshots!.at(-1)!;
  const slow = atMs! - 1_000;
  next.tags = next.tags.map((tag) => tag.replace(/^data=.*/, `data=${slow}`));
  next.files[BACKUP_MANIFEST_PATH] = next.files[BACKUP_MANIFEST_PATH]!.replaceAll(
    /"takenAt":[\d.]+/g,
    `"takenAt":${slow}`,
  );
  await restore('crm', { atMs, overwrite: true });
  expect(running()).toContain('crm_app v1');
});

it('lets a deployer ask for a backup only where the setting is on', async () => {
  const { release } = await deployed({});
  const asking: Order = { route: 'POST /backups/:name/before-release', params: { name: 'crm' } };
  expect((await release({ ...asking, user: DEPLOYER })).said).toContain('ci may not back up crm');
});

it('offers no restore to a backup that is gone, since its time would choose an older one', async () => {
  const { bed, release, backUp, history } = await deployed(ON);
  await release(deployOf('v2', ON));
  bed.repository.snapshots = [];
  await backUp('crm');
  expect((await history())[0]?.restore).toBeUndefined();
});

it('refuses the earlier of two deploys that waited for one backup, if the later one came first', async () => {
  const { bed, release, order, running } = await deployed(ON);
  const earlier = send(bed.machines.get('h1')!, deployOf('v2', ON));
  await play(bed, 300);
  await release(skipping(deployOf('v3', ON)));
  expect(earlier).toMatchObject({ end: 'failed', said: expect.stringContaining('began a deploy after') });
  expect(running()).toContain('crm_app v3');
  expect(await order<BackupInfo[]>('GET /backups')).toMatchObject([{ beforeRelease: true }]);
});

it("keeps the mesh's setting until it is turned off, and leaves stacks without data alone", async () => {
  const { release, order } = await deployed(undefined);
  const set = (more: object) => order('POST /backups', { repository: from, schedule: NEVER, ...more });
  const web = (Image: string): Order => ({
    route: 'POST /deploy',
    body: { stack: 'web', services: [{ Name: 'web_app', TaskTemplate: { ContainerSpec: { Image } } }] },
  });
  await set(ON);
  await set({ keep: { last: 3 } });
  for (const image of ['web:1', 'web:2'])
    expect(await release(web(image))).toMatchObject({ end: 'done', backups: 0 });
  expect(await release(deployOf('v2'))).toMatchObject({ end: 'done', backups: 1 });
  await set({ beforeRelease: false });
  expect(await release(deployOf('v3'))).toMatchObject({ end: 'done', backups: 0 });
});

it.each([
  ['a deploy', deployOf('bad', ON)],
  ['an update', updateOf('crm_migrate', { image: 'app:bad' })],
])('a migration that fails in %s offers the restore, and never its own rollback', async (_, failing) => {
  const { bed, release, state } = await deployed(ON);
  await release(deployOf('v2', ON));
  bed.onStart = (_, container) => {
    if (!container.labels['run']?.startsWith('crm_migrate')) return;
    endContainer(container);
    container.seen.exitCode = 1;
  };
  await release(failing);
  const commands = listProblems(state()).flatMap(({ fixes = [] }) =>
    fixes.flatMap((fix) => fix.command ?? []),
  );
  expect(commands).toContainEqual(expect.stringMatching(/^shoal restore crm .*--overwrite/));
  expect(commands.filter((command) => command.startsWith('shoal rollback crm_migrate'))).toEqual([]);
});
