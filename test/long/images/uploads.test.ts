// A deployer's upload adds at most its own name to an engine (rule A12). Host 1 has Docker 20.10, host 2 a
// current one with the classic image store, and host 3 the containerd image store.
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { feedSession } from '../../../agent/drivers/engine/copy.ts';
import { connectDocker } from '../../../agent/drivers/engine/docker/connection.ts';
import { imageStore } from '../../../agent/drivers/engine/docker/image-store.ts';
import { openEngine } from '../../../agent/drivers/engine/engine.ts';
import { ENGINE_TIMING } from '../../../agent/drivers/engine/timing.ts';
import { openImageUploads } from '../../../agent/features/images/uploads/open.ts';
import { createArchiveIndex, layerChainKeys } from '../../../protocol/base/formats/image-archive.ts';
import { parseUploadName } from '../../../protocol/base/formats/upload-name.ts';
import { createRandom } from '../../../protocol/base/random.ts';
import { carryImage } from '../../engine/carry-image.ts';
import { type Bed, raiseBed } from '../../hosts/bed.ts';
import { freeName } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import {
  archiveOf,
  draftOf,
  drawArchive,
  FOREIGN_LAYER,
  FOREIGN_TAG,
  KINDS,
  OWN_LAYER,
} from '../../laws/archives.ts';
import { smallDisk } from '../../laws/uploaded.ts';

const ready = available();
if (!ready.ok) console.warn(`left out: uploads on real hosts, because ${ready.why}`);

const random = createRandom(Number(process.env.SHOAL_TEST_SEED ?? 1));
let bed: Bed;

function open(index: number) {
  const { dockerSocket, dir } = bed.host(index);
  const engine = openEngine(`unix://${dockerSocket}`, { mesh: () => 'test', host: 'test' });
  const connection = connectDocker(engine.docker!.target);
  onTestFinished(() => engine.close().then(() => connection.close()));
  const store = imageStore(connection, ENGINE_TIMING);
  const uploads = openImageUploads(store, dir, smallDisk);
  const upload = ({ name, bytes }: { name: string; bytes: Buffer }) =>
    feedSession(uploads.take(engine, name, 'ci'), Readable.from([bytes]));
  return { engine, store, uploads, upload };
}

describe.skipIf(!ready.ok)("a deployer's archives", () => {
  beforeAll(async () => {
    bed = await raiseBed({ name: freeName('uploads'), hosts: 3, oldDocker: [1], classicStore: [2] });
    expect((await bed.docker(3, 'info')).stdout).toContain('io.containerd.snapshotter');
  });
  afterAll(() => bed?.down());

  it.each([1, 2, 3])('change no other image of host %i, and get no layer of another stack', async (host) => {
    const { engine, store, uploads, upload } = open(host);
    const foreign = archiveOf(draftOf(FOREIGN_LAYER), 'bank');
    const own = archiveOf(draftOf(OWN_LAYER));
    for (const archive of [foreign, own]) await upload(archive);
    await store.tag(foreign.name, FOREIGN_TAG);
    expect(await uploads.chains(engine, own.name)).toEqual(layerChainKeys(own.layers));
    const namesWithout = async (name: string) => {
      const others = (await store.list()).filter(({ names }) => !names.includes(name));
      return new Map(others.map(({ id, names }) => [id, names.sort()]));
    };
    for (const kind of KINDS) {
      const archive = drawArchive(random, kind);
      const before = await namesWithout(archive.name);
      const refusal = await upload(archive).catch(String);
      expect(await namesWithout(archive.name), kind).toEqual(before);
      expect(await engine.hasImage(archive.name), `${kind}: ${refusal}`).toBe(archive.isSound);
      if (archive.isSound) expect(await engine.imageLayers(archive.name)).toEqual(archive.layers);
    }
  });

  it.each([
    [1, 2, 3],
    [2, 3, 1],
    [3, 1, 2],
    [3, 2, 1],
  ])('are saved by host %i and taken by host %i, which proves their id to host %i', async (from, via, to) => {
    const [builder, worker, target] = [open(from), open(via), open(to)];
    const archive = drawArchive(random, 'a repeated layer');
    const { name, layers } = archive;
    const { id } = parseUploadName(name)!;
    await builder.upload(archive);
    const local = await builder.store.find(name);
    const bytes = await buffer(await builder.engine.saveImage(local!.id, new AbortController().signal));
    const contents = createArchiveIndex();
    contents.add(bytes);
    expect(contents.configDigest()).toBe(id);
    await worker.upload({ name, bytes });
    await carryImage(worker.engine, target.engine, name, [], undefined, id);
    expect(await target.engine.imageLayers(name)).toEqual(layers);
  });
});
