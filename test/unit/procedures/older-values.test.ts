/** When data goes back in time, shoal names what its services have got since, and the way back (rule J10). */

import { describe, expect, it } from 'vitest';
import type { RecoveryPlan } from '../../../protocol/base/contract/recovery.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { publishHost } from '../../../protocol/membership/verdict/self.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { newerValuesCause } from '../../../protocol/views/queries/newer-values.ts';
import { switchedStackProgress } from '../../../protocol/views/release/switched-stack.ts';
import { latestStackReleaseId } from '../../../protocol/views/trial/failing-path.ts';
import { from, newMesh, service } from './crm.ts';
import { endContainer, runningOn } from './fakes/engine.ts';
import { enter } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play, pullPlug } from './mesh.ts';
import { operatorAt } from './operator.ts';
import { website } from './website.ts';

fakeMachine();

function specs(mode: string): ServiceSpec[] {
  const all = [service('crm_db', 'v1', ['crm_db']), service('crm_web', 'v1', [])];
  for (const { TaskTemplate } of all)
    TaskTemplate.ContainerSpec['Secrets'] = [{ SecretName: 'pw', File: { Name: 'pw' } }];
  all[1]!.TaskTemplate.ContainerSpec.Env = [`MODE=${mode}`, 'SAME=1'];
  return all;
}

/** The backup has the old password if `isChanged`. Then the host of the database is lost. */
async function lostDatabase(isChanged: boolean) {
  const mesh = await newMesh(2);
  const set = (text: string) =>
    mesh.order('POST /files', { kind: 'secret', name: 'pw', content: btoa(text), stack: null });
  await mesh.order('POST /backups', { repository: from });
  await set('old');
  await mesh.deploy('crm', specs('a'));
  if (isChanged) await mesh.backUp('crm');
  await set('new');
  await mesh.deploy('crm', specs('b'));
  if (!isChanged) await mesh.backUp('crm');
  pullPlug(mesh.bed, mesh.homeOf('crm_db'));
  await play(mesh.bed, 60_000);
  return mesh;
}

it.each([
  ['recover', true],
  ['restore', true],
  ['recover', false],
] as const)(
  '%s names the secret and the variable only if they have changed since (%s)',
  async (verb, isChanged) => {
    const mesh = await lostDatabase(isChanged);
    const body = verb === 'restore' ? { resume: true } : {};
    const { notes } = await mesh.order(`POST /stacks/:stack/${verb}`, body, { stack: 'crm' });
    const said = notes.join('\n');
    expect(/secret pw.*variable MODE/.test(said), said).toBe(isChanged);
    expect(said).not.toContain('SAME');
  },
);

it('a service that then fails says so first, and its fix brings the values of that moment back', async () => {
  const mesh = await lostDatabase(true);
  const { bed } = mesh;
  const machine = [...bed.machines.values()].find(({ life }) => !life.isDead)!;
  function password(): string {
    const [use] = fileUses(serviceNamed(mesh.state(), 'crm_web')!.spec);
    return Buffer.from(readFileContent(mesh.state(), use!.id)!.bytes).toString();
  }
  await mesh.order('POST /stacks/:stack/recover', {}, { stack: 'crm' });
  bed.onStart = (_, container) => {
    if (container.labels['run'] !== 'crm_web v1' || password() === 'old') return;
    endContainer(container);
    container.seen.exitCode = 1;
  };
  const web = runningOn(machine.docker).find(({ labels }) => labels['run'] === 'crm_web v1')!;
  bed.onStart(machine, web);
  enter(machine.life, () => machine.docker.report?.(web.seen.name));
  await play(bed, 60_000);
  const operator = operatorAt(bed, machine, []);
  expect(operator.screen()).toMatch(/cause: +the data of crm_db went back to .*secret pw.*variable MODE/);
  expect(operator.firstCommand()?.command, operator.told()).toMatch(/^shoal rollback crm_web --to \d$/);
  await operator.paste();
  expect([password(), mesh.running()], operator.told()).toEqual(['old', ['crm_db v1', 'crm_web v1']]);
});

describe('a site whose app stays healthy, but cannot log in', () => {
  async function recovered(releases = 0) {
    const site = await website();
    const { mesh, bed } = site;
    for (let release = 0; release < releases; release++) await site.release(`r${release}`);
    pullPlug(bed, mesh.homeOf('crm_db'));
    await site.probe(60, () => 500);
    const { notes } = await mesh.order<RecoveryPlan>('POST /stacks/:stack/recover', {}, { stack: 'crm' });
    const progress = () => switchedStackProgress(mesh.state(), 'crm');
    const probe = (seconds: number) => site.probe(seconds, () => (site.password() === 'old' ? 200 : 500));
    return { site, notes, progress, probe, operator: operatorAt(bed, site.live()[0]!, []) };
  }

  it('fails the recovery, and the plan and `status` print the rollback that helps', async () => {
    const { notes, progress, probe, operator } = await recovered();
    expect(notes.join()).toContain('`shoal rollback crm_app --to 1`');
    expect(progress()).toMatchObject({ hasFailed: false, waitsFor: expect.stringContaining('front page') });
    await probe(45);
    expect(progress()).toMatchObject({ hasFailed: true, waitsFor: expect.stringMatching(/500.*secret pw/) });
    expect(operator.screen()).toMatch(/cause: +the data of crm_db went back to .*secret pw of crm_app/);
    expect(operator.firstCommand()?.command, operator.told()).toBe('shoal rollback crm_app --to 1');
    await operator.paste();
    await probe(10);
    expect(progress().waitsFor).toBeNull();
  });

  it('is not failed by the errors of an app that is still reconnecting', async () => {
    const { site, progress } = await recovered();
    await site.probe(10, () => 500);
    expect(progress().hasFailed).toBe(false);
    await site.probe(15, () => 200);
    expect(progress().waitsFor).toBeNull();
  });

  it('names the secret also if only the requests of visitors fail', async () => {
    const { site, progress, operator } = await recovered();
    await site.probe(45, () => 200);
    const state = site.mesh.state();
    const release = latestStackReleaseId([...state.services.values()]);
    state.local.requests.failing = [{ domain: 'crm.test', release, bystanders: undefined }];
    publishHost(state);
    expect(progress().waitsFor).toMatch(/most requests for crm.test.*secret pw/);
    expect(operator.screen()).toMatch(/most requests.*\n(.*\n)? +cause: +the data of crm_db went back/);
    expect(operator.firstCommand()?.command).toBe('shoal rollback crm_app --to 1');
  });

  it('offers the values of the backup if the history has lost them', async () => {
    const { site, notes, progress, probe, operator } = await recovered(12);
    expect(notes.join()).toMatch(/secret pw.*`shoal restore crm --at \S+ --overwrite`/);
    await probe(45);
    expect(operator.firstCommand()?.command, operator.told()).toMatch(
      /^shoal restore crm --at \S+ --overwrite$/,
    );
    await operator.paste();
    await probe(10);
    expect([site.password(), progress().waitsFor]).toEqual(['old', null]);
  });
});

it('does not name a secret that the standby of the database has, although the uploads are older', async () => {
  const { mesh, bed } = await website(true);
  pullPlug(bed, mesh.homeOf('crm_db'));
  await play(bed, 60_000);
  const { volumes, notes } = await mesh.order<RecoveryPlan>(
    'POST /stacks/:stack/recover',
    {},
    { stack: 'crm' },
  );
  expect(volumes.map(({ source }) => source)).toEqual(['standby', 'backup']);
  expect(notes.join()).not.toContain('secret');
  expect(newerValuesCause(mesh.state(), serviceNamed(mesh.state(), 'crm_app')!)).toBeNull();
});
