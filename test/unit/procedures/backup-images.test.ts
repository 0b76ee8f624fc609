/** A backup exports an image only if the repository lacks it, and `keep` spares each image that is needed. */
import { describe, expect, it, vi } from 'vitest';
import type { BackupInfo } from '../../../protocol/base/contract/backups.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { BUILT_IMAGE_ID_LABEL } from '../../../protocol/base/formats/labels.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { from, type Mesh, newMesh, service, successorOf } from './crm.ts';
import { folderOf } from './fakes/engine.ts';
import { readFiles, writeFiles } from './fakes/files.ts';
import { withoutImages } from './fakes/images.ts';
import { fakeMachine } from './fakes/machine.ts';
import { play } from './mesh.ts';
import { seeds } from './pasts.ts';

fakeMachine();

/** For the fake of Docker, the tag of an image is its id. */
function built(name: string, id: string): ServiceSpec {
  const spec = service(name, id, name === 'crm_db' ? [name] : []);
  const { ContainerSpec } = spec.TaskTemplate;
  ContainerSpec.Image = `${name}:${id}`;
  ContainerSpec.Labels = { ...ContainerSpec.Labels, [BUILT_IMAGE_ID_LABEL]: `sha256:${id}` };
  return spec;
}

async function builtCrm(settings = {}) {
  const mesh = await newMesh(1);
  const exported: string[] = [];
  mesh.bed.onStep = (_, name) => void (name.startsWith('export ') && exported.push(name));
  await mesh.order('POST /backups', { repository: from, ...settings });
  const release = (id: string) =>
    mesh.deploy('crm', [built('crm_db', 'db'), built('crm_web', id), built('crm_worker', id)]);
  await release('v1');
  return { mesh, exported, release };
}

/** Returns the snapshots of images that the manifests name, and those that the repository has. */
function imagesIn({ bed }: Mesh): { needed: string[]; held: string[] } {
  const all = bed.repository.snapshots ?? [];
  const manifests = all
    .flatMap(({ files }) => files['/backup/manifest.json'] ?? [])
    .map((text) => JSON.parse(text));
  const needed: string[] = manifests.flatMap(({ images }) => images).map(({ snapshot }) => snapshot);
  const held = all.filter(({ paths }) => paths[0]?.startsWith('/image-')).map(({ id }) => id);
  return { needed: [...new Set(needed)].sort(), held: held.sort() };
}

it('exports an image once for all its services, and again only after it has changed', async () => {
  const { mesh, exported, release } = await builtCrm();
  for (const _ of [1, 2]) await mesh.backUp('crm');
  await release('v2');
  await mesh.backUp('crm');
  expect(exported).toEqual([
    'export crm_db:db',
    'export crm_web:v1 crm_worker:v1',
    'export crm_web:v2 crm_worker:v2',
  ]);
});

it('exports an image again if its backup has broken off, since the archive may be cut short', async () => {
  const { mesh, exported } = await builtCrm();
  await mesh.backUp('crm');
  const { repository } = mesh.bed;
  repository.snapshots = repository.snapshots!.filter(({ tags }) => !tags.includes('manifest'));
  repository.forgotten = 100;
  await mesh.backUp('crm');
  expect(exported).toHaveLength(4);
});

it.each(seeds(2))('keeps exactly the images of the remaining backups (seed %i)', async (seed) => {
  const random = createRandom(seed);
  const { mesh, release } = await builtCrm({ schedule: '* * * * *', keep: { last: seed % 2 ? 1 : 2 } });
  for (let round = 0; round < 4; round++) {
    await release(`v${randomBelow(random, 3)}`);
    await play(mesh.bed, 60_000);
    const { needed, held } = imagesIn(mesh);
    expect(held).toEqual(expect.arrayContaining(needed));
  }
  await play(mesh.bed, 200_000);
  expect(mesh.bed.repository.forgotten).toBeGreaterThan(0);
  expect(imagesIn(mesh).held).toEqual(imagesIn(mesh).needed);
  expect(imagesIn(mesh).held).toHaveLength(2);
});

it('restores onto new hosts after all earlier backups were deleted', async () => {
  const { mesh, exported } = await builtCrm({ schedule: '* * * * *', keep: { last: 1 } });
  const data = (of: Mesh): string => folderOf(of.homeOf('crm_db').docker, 'crm_db');
  const manifests = () =>
    mesh.bed.repository.snapshots!.filter(
      ({ hostname, tags }) => hostname === 'crm' && tags.includes('manifest'),
    );
  await mesh.backUp('crm');
  const [first] = manifests();
  writeFiles(data(mesh), { a: 'newest' });
  await play(mesh.bed, 200_000);
  expect([manifests().length, manifests().includes(first!), exported.length]).toEqual([1, false, 2]);
  const fresh = await successorOf(mesh, 1);
  const loaded = withoutImages(fresh.bed);
  await fresh.restore('crm', { from });
  expect(loaded.toSorted()).toEqual(['crm_db:db', 'crm_web:v1', 'crm_worker:v1']);
  expect(readFiles(data(fresh))).toEqual({ a: 'newest' });
  expect(fresh.running()).toEqual(['crm_db db', 'crm_web v1', 'crm_worker v1']);
});

it('gives a backup a normal share of the processor only if somebody waits for it', async () => {
  const { mesh } = await builtCrm({ schedule: '*/10 * * * *' });
  const shares = new Set<number>();
  const { restics } = [...mesh.bed.machines.values()][0]!.docker;
  vi.spyOn(restics, 'set').mockImplementation((id, restic) => {
    shares.add(Object(restic.body.HostConfig).CpuShares);
    return Map.prototype.set.call(restics, id, restic);
  });
  await mesh.backUp('crm');
  expect([...shares]).toEqual([1024]);
  shares.clear();
  await play(mesh.bed, 600_000, () => shares.size > 0);
  expect([...shares]).toEqual([128]);
});

describe('the backup before a release', () => {
  async function resticRuns(mesh: Mesh): Promise<string[]> {
    const runs: string[] = [];
    for (const { docker } of mesh.bed.machines.values())
      vi.spyOn(docker.restics, 'set').mockImplementation((id, restic) => {
        runs.push(restic.body.Cmd[0]!);
        return Map.prototype.set.call(docker.restics, id, restic);
      });
    await mesh.order('POST /backups/:name/before-release', {}, { name: 'crm' });
    return runs;
  }

  it('runs restic once to open, once for the volume, and once for the manifest', async () => {
    const { mesh, exported } = await builtCrm({ beforeRelease: true });
    await mesh.backUp('crm');
    expect([await resticRuns(mesh), exported.length]).toEqual([['snapshots', 'backup', 'backup'], 2]);
    const { backups } = await mesh.order<BackupInfo>('GET /backups/:name', undefined, { name: 'crm' });
    expect(backups).toHaveLength(2);
  });

  it('removes the lock of a restic that was killed while it deleted', async () => {
    const { mesh } = await builtCrm({ beforeRelease: true });
    await mesh.backUp('crm');
    mesh.bed.repository.hasStaleLock = true;
    expect(await resticRuns(mesh)).toEqual(['snapshots', 'unlock', 'backup', 'snapshots', 'backup']);
  });
});
