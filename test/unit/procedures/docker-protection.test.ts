/** Docker's clients neither end nor bypass the protection of a stack's data unasked (rules A2, G14). */

import { describe, expect, it } from 'vitest';
import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import {
  AUTOSCALE_LABEL,
  BACKUP_LABEL,
  FENCED_LABEL,
  MAX_SYNC_PAUSE_LABEL,
  STANDBY_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { withImage } from '../../../protocol/model/services/image.ts';
import { withSpecLabels } from '../../../protocol/model/services/write.ts';
import { swarmService } from '../../../protocol/views/swarm/services.ts';
import { crm, service } from './crm.ts';
import { fromStackFile, sendByDocker } from './docker-client.ts';
import { fakeMachine } from './fakes/machine.ts';
import { deployOf, type ReleasingMesh, releasingMesh, restoreTimeIn } from './releasing.ts';

fakeMachine();

const shown = ({ state }: ReleasingMesh, name: string): ServiceSpec =>
  swarmService(state(), serviceNamed(state(), name)!).Spec;
const stackDeploy = ({ bed }: ReleasingMesh, spec: ServiceSpec) =>
  sendByDocker(bed, fromStackFile('crm', spec));

describe('`docker stack deploy` of a file with `x-shoal`', () => {
  const STANDBY = {
    [STANDBY_LABEL]: 'crm_mail:copies=1',
    [MAX_SYNC_PAUSE_LABEL]: 'crm_mail=10s',
    [FENCED_LABEL]: 'crm_mail',
  };
  const mail = (Labels = {}, volumes = ['crm_mail']) => service('crm_mail', 'v1', volumes, {}, Labels);
  const web = (Labels = {}) => service('crm_web', 'v1', [], {}, Labels);

  async function deployed() {
    const mesh = await releasingMesh(2);
    const first = deployOf('v1', {}, [mail(STANDBY), web({ [AUTOSCALE_LABEL]: 'max=4' })]);
    expect(await mesh.release(first)).toMatchObject({ end: 'done' });
    const standby = async () =>
      (await mesh.order<VolumeInfo>('GET /volumes/:volume', undefined, { volume: 'crm_mail' })).standby;
    return { mesh, standby };
  }

  it('keeps backups and standbys', async () => {
    const { mesh, standby } = await deployed();
    for (const spec of [...crm('v1'), mail(), web()])
      expect(await stackDeploy(mesh, spec)).toMatchObject({ end: 'done' });
    expect(await mesh.order<BackupInfo[]>('GET /backups')).toMatchObject([{ name: 'crm' }]);
    expect(await standby()).toMatchObject({ wanted: 1 });
    expect(shown(mesh, 'crm_mail').Labels).toMatchObject(STANDBY);
  });

  it('refuses a file that drops a mount, and names the edit that may', async () => {
    const { mesh } = await deployed();
    const withFiles = mail({}, ['crm_mail', 'crm_files']);
    expect(await stackDeploy(mesh, withFiles)).toMatchObject({ end: 'done' });
    expect(await stackDeploy(mesh, mail())).toEqual({
      end: 'failed',
      said: expect.stringMatching(/no longer mount crm_files.*docker service update crm_mail.*--mount-rm/),
    });
    const edited = structuredClone(shown(mesh, 'crm_mail'));
    edited.TaskTemplate.ContainerSpec.Mounts = mail().TaskTemplate.ContainerSpec.Mounts;
    expect(await sendByDocker(mesh.bed, edited)).toMatchObject({ end: 'done' });
    expect(await stackDeploy(mesh, mail())).toMatchObject({ end: 'done' });
  });

  it('prints a command that ends what it has kept', async () => {
    const { mesh, standby } = await deployed();
    for (const spec of [mail(), web()]) {
      const { said } = await stackDeploy(mesh, spec);
      const removed = [...said.matchAll(/--label-rm (\S+)/g)].map(([, key]) => [key, undefined]);
      const edited = withSpecLabels(shown(mesh, spec.Name), Object.fromEntries(removed));
      expect(await sendByDocker(mesh.bed, edited)).toMatchObject({ end: 'done' });
      expect((await stackDeploy(mesh, spec)).said).not.toContain('--label-rm');
      for (const key of [BACKUP_LABEL, AUTOSCALE_LABEL])
        expect(shown(mesh, spec.Name).Labels).not.toHaveProperty([key]);
    }
    expect((await standby())?.wanted ?? 0).toBe(0);
  });

  it('takes the standby of a label in the file as a whole', async () => {
    const { mesh } = await deployed();
    const unfenced = mail({ [STANDBY_LABEL]: 'crm_mail:copies=1' });
    expect((await stackDeploy(mesh, unfenced)).said).toContain('would no longer fail over');
    await sendByDocker(mesh.bed, withSpecLabels(shown(mesh, 'crm_mail'), { [FENCED_LABEL]: undefined }));
    expect(await stackDeploy(mesh, unfenced)).toMatchObject({
      end: 'done',
    });
    expect(shown(mesh, 'crm_mail').Labels).not.toHaveProperty([FENCED_LABEL]);
  });

  it('is refused with that command if the protected volume is gone', async () => {
    const { mesh } = await deployed();
    const said = expect.stringContaining(`--label-rm ${STANDBY_LABEL}`);
    expect(await stackDeploy(mesh, mail({}, []))).toEqual({ end: 'failed', said });
  });
});

describe("a release by Docker's client with `before_release`", () => {
  const migration = (release: string) => withImage(crm(release)[1]!, `app:${release}`);
  const migrations = ({ written }: ReleasingMesh) =>
    written.flatMap(({ word }) => (word.startsWith('migrated') ? word : []));

  async function deployed() {
    const mesh = await releasingMesh(1);
    expect(await mesh.release(deployOf('v1', { beforeRelease: true }))).toMatchObject({ end: 'done' });
    return mesh;
  }

  it('can be taken back to the writes from just before its migration', async () => {
    const mesh = await deployed();
    const last = mesh.written.at(-1)!.word;
    const { said } = await stackDeploy(mesh, migration('v2'));
    expect(migrations(mesh)).toContain('migrated-v2');
    await mesh.restore('crm', { atMs: restoreTimeIn(said) ?? 0, overwrite: true });
    expect(mesh.read()[0]).toContain(`${last} `);
    expect(mesh.read()[0]).not.toContain('migrated-v2');
  });

  it('changes nothing if the backup fails or the client is gone', async () => {
    const mesh = await deployed();
    const spec = fromStackFile('crm', migration('v2'));
    expect(await sendByDocker(mesh.bed, spec, { gone: AbortSignal.abort() })).toMatchObject({
      end: 'failed',
    });
    mesh.bed.repository.isReadOnly = true;
    const said = expect.stringMatching(/backup of crm failed.*shoal deploy --no-backup/);
    await mesh.order('POST /services/:service/update', { force: true }, { service: 'crm_app' });
    expect(await sendByDocker(mesh.bed, spec)).toEqual({ end: 'failed', said });
    expect(migrations(mesh)).not.toContain('migrated-v2');
  });

  it('needs no backup to restart a service', async () => {
    const mesh = await deployed();
    mesh.bed.repository.isReadOnly = true;
    const spec = shown(mesh, 'crm_app');
    const restarted = { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: 1 } };
    expect(await sendByDocker(mesh.bed, restarted)).toMatchObject({ end: 'done' });
  });

  it('needs no backup to scale or to roll back', async () => {
    const mesh = await deployed();
    expect(await sendByDocker(mesh.bed, withImage(shown(mesh, 'crm_app'), 'app:v2'))).toMatchObject({
      end: 'done',
    });
    mesh.bed.repository.isReadOnly = true;
    const query = { rollback: 'previous' };
    expect(await sendByDocker(mesh.bed, shown(mesh, 'crm_app'), { query })).toMatchObject({ end: 'done' });
    const scaled = { ...shown(mesh, 'crm_app'), Mode: { Replicated: { Replicas: 2 } } };
    expect(await sendByDocker(mesh.bed, scaled)).toMatchObject({ end: 'done' });
  });
});
