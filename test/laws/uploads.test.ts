/**
 * An upload adds one image to its stack, and changes nothing else (rule A12). `long/images/uploads.test.ts`
 * asks real engines.
 */
import { tmpdir } from 'node:os';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { awaitSessionSuccess } from '../../agent/drivers/engine/copy.ts';
import type { Engine } from '../../agent/drivers/engine/engine.ts';
import { tarFile, tarHeader } from '../../agent/features/images/checked-archive.ts';
import { retagImageById } from '../../agent/features/images/open.ts';
import { openImageUploads } from '../../agent/features/images/uploads/open.ts';
import { createDiskReserver } from '../../agent/features/images/uploads/room.ts';
import { imageNameFault } from '../../protocol/base/formats/image-name.ts';
import { parseUploadName, uploadedImageName } from '../../protocol/base/formats/upload-name.ts';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { refuseImageUpload } from '../../protocol/control/users/builds.ts';
import { describeSpecChanges } from '../../protocol/model/services/changes.ts';
import type { ManagedImage } from '../../protocol/reconcile/images/removal.ts';
import { CI, deploying, spec, usersMesh } from '../unit/mesh/users.ts';
import { archiveOf, draftOf, drawArchive, KINDS, linkTo, OWN_LAYER, ROOM_BYTES, tarOf } from './archives.ts';
import { isLoaded, smallDisk } from './uploaded.ts';

const random = createRandom(Number(process.env.SHOAL_TEST_SEED ?? 1));
const idOf = (digit: string): string => `sha256:${digit.repeat(64)}`;
const nameOf = (stack: string, digit: string): string => uploadedImageName('web', { stack, id: idOf(digit) });
const built = (Image: string, id?: string) =>
  deploying('shop', [spec('shop_web', { Image, ...(id && { Labels: { 'shoal.built': id } }) })]);

function* piecesOf(bytes: Buffer): Iterable<Buffer> {
  for (let at = 0; at < bytes.length;) {
    const piece = bytes.subarray(at, at + 1 + randomBelow(random, 3_000));
    at += piece.length;
    yield piece;
  }
}

it.each(KINDS)('an archive with %s gives Docker one whole image, or nothing', async (kind) => {
  for (let round = 0; round < 5; round++) {
    const { name, bytes, isSound } = drawArchive(random, kind);
    expect(await isLoaded(name, piecesOf(bytes))).toBe(isSound);
  }
});

it('a name is valid for Docker, and tells its stack', async () => {
  const stacks = fc.stringMatching(/^[a-cA-C0-9]([a-cA-C_-]{0,60}[a-c0-9])?$/);
  await fc.assert(
    fc.property(stacks, fc.string(), (stack, image) => {
      const upload = { stack, id: idOf('a') };
      const name = uploadedImageName(image, upload);
      expect([imageNameFault(name), parseUploadName(name)]).toEqual([null, upload]);
    }),
  );
});

it('hard links within a layer need no room for copies', async () => {
  const large = tarOf(tarFile('large', Buffer.alloc(ROOM_BYTES / 5)));
  const links = tarOf(tarHeader('git', 0), ...Array.from({ length: 10 }, () => linkTo('git')));
  const { name, bytes } = archiveOf(draftOf(large, links));
  expect(await isLoaded(name, [bytes])).toBe(true);
});

it.each([1, 2])('an upload stops if the disk fills up after piece %i of 2', async (pieces) => {
  const { name, bytes } = archiveOf(draftOf(OWN_LAYER));
  const roomy = await smallDisk();
  const tight = { ...roomy, disks: [{ usedBytes: 85 * ROOM_BYTES, freeBytes: 15 * ROOM_BYTES }] };
  let measured = 0;
  const measure = async () => (measured++ < pieces ? roomy : tight);
  expect(await isLoaded(name, [bytes.subarray(0, 600), bytes.subarray(600)], measure)).toBe(false);
});

it('an earlier upload is not saved without room for its copy', async () => {
  const earlier = archiveOf(draftOf(OWN_LAYER));
  const store = { list: async () => [{ names: [earlier.name], bytes: 2 * ROOM_BYTES }] };
  const engine: Partial<Engine> = { imageLayers: async () => earlier.layers };
  const { name, bytes } = archiveOf({ ...draftOf(), layers: [{ plain: OWN_LAYER, sent: null }] });
  const session = openImageUploads(store as never, tmpdir(), smallDisk).take(engine as Engine, name, 'ci');
  await session.write(bytes).then(session.endInput);
  await expect(awaitSessionSuccess(session)).rejects.toThrow('disk space');
});

it("an upload's name returns to the image that arrived under it, not to the id that it claims", async () => {
  const { tell, state } = usersMesh(1);
  const name = nameOf('shop', 'b');
  expect(tell(built(name, idOf('b')), CI)).toBe('');
  const tagged: string[] = [];
  const store = {
    find: async (id: string) => ({ id, names: [] }),
    tag: async (id: string) => void tagged.push(id),
  };
  const notes = new Map<string, ManagedImage>();
  const nameAgain = () => retagImageById(store, { notes }, (query) => query(state()), name);
  expect(await nameAgain()).toBe(false);
  const id = idOf('c');
  notes.set(id, { id, names: [name], origin: 'built', services: [], unneededSince: null, heldUntil: 0 });
  expect([await nameAgain(), tagged]).toEqual([true, [id]]);
});

it("a list of changes shortens an upload's digest", () => {
  const running = (digit: string) => spec('shop_web', { Image: nameOf('shop', digit) });
  expect(describeSpecChanges(running('a'), running('b'))).toEqual([
    'image shoal.invalid/shop/web:aaaaaaaaaaaa -> shoal.invalid/shop/web:bbbbbbbbbbbb',
  ]);
});

it('uploads at the same time share the room on the disk', async () => {
  const withRoom = createDiskReserver(smallDisk);
  const upload = () => withRoom(async (reserve) => reserve(0.6 * ROOM_BYTES));
  expect(await Promise.allSettled([upload(), upload()])).toMatchObject([
    { status: 'fulfilled' },
    { status: 'rejected' },
  ]);
  await upload();
});

it("an upload waits for its user's last one, which is refused as soon as it announces too much", async () => {
  let loads = 0;
  const engine: Partial<Engine> = {
    hasImage: async () => true,
    loadImage: (_image, data) => buffer(data).then(() => void loads++),
  };
  const uploads = openImageUploads(undefined as never, tmpdir(), smallDisk);
  const { name, bytes } = archiveOf(draftOf(OWN_LAYER));
  const [first, second, other] = ['ci', 'ci', 'other'].map((user) =>
    uploads.take(engine as Engine, name, user),
  );
  for (const session of [second!, other!]) await session.write(bytes).then(session.endInput);
  await awaitSessionSuccess(other!);
  expect(loads).toBe(1);
  await first!.write(tarHeader('large', 33 * 2 ** 30));
  await expect(awaitSessionSuccess(first!)).rejects.toThrow('32 GiB');
  await awaitSessionSuccess(second!);
  expect(loads).toBe(2);
});

it("a deployer may name exactly its stack's uploads, and the builds that the stack has had", () => {
  const { tell, tried } = usersMesh(1);
  expect(tell(built('shop-web:a', idOf('a')))).toBe('');
  const own = nameOf('shop', 'b');
  const uploads = [own, nameOf('bank', 'b'), nameOf('Shop', 'b'), `shoal.invalid/bank/web@${idOf('b')}`];
  for (const image of ['postgres:17', 'shop-web:a', ...uploads]) {
    expect(refuseImageUpload(CI, image) === null).toBe(image === own);
    expect(tried(built(image)) === '', image).toBe(!uploads.includes(image));
    expect(tried(built(image, idOf('a'))) === '', image).toBe(image === 'shop-web:a');
    expect(tried(built(image, idOf('b'))) === '', image).toBe(image === own);
  }
  expect(tell(built(own, idOf('b')), CI)).toBe('');
  expect(tried({ command: 'rollback', service: 'shop_web' })).toBe('');
  expect(tried({ command: 'update', service: 'shop_web', change: { image: nameOf('bank', 'b') } })).not.toBe(
    '',
  );
});

it('a build that a deployer only plans gets a name of its stack', () => {
  const { tell, held } = usersMesh(1);
  expect(tell(built('postgres:17', 'none'), CI)).toBe('');
  expect(parseUploadName(held('shop_web')!.spec.TaskTemplate.ContainerSpec.Image)?.stack).toBe('shop');
});
