/** An image on its way from one host to another: whole or not at all. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Engine, ExecSession } from '../../agent/drivers/engine/engine.ts';
import { sendImageArchive } from '../../agent/features/images/give.ts';
import { loadImageArchive } from '../../agent/features/images/take.ts';
import { dockerBed } from './beds.ts';
import { carryImage } from './carry-image.ts';
import { TEST_IMAGE, whyNoDockerd } from './dockerd.ts';
import { isInventory, record } from './record.ts';

const without = whyNoDockerd();
const BUILT = 'shop-web:0123456789ab';

let bed: Awaited<ReturnType<typeof dockerBed>>;
let engine: Engine;

beforeAll(async () => {
  if (without) return;
  bed = await dockerBed();
  engine = bed.open();
  await record(engine).until('inventory', isInventory);
  const [repo, tag] = BUILT.split(':');
  const made = await bed.daemon.docker.createContainer({ Image: TEST_IMAGE, Cmd: ['true'] });
  await made.commit({ repo, tag, comment: 'built here' });
  await made.remove();
});

afterAll(async () => {
  await engine?.close();
  await bed?.close();
});

async function piecesOf({ output }: ExecSession): Promise<Uint8Array[]> {
  const pieces: Uint8Array[] = [];
  for await (const { bytes } of output) pieces.push(bytes);
  return pieces;
}

async function put(pieces: Uint8Array[]): Promise<string> {
  const session = loadImageArchive(engine, BUILT, true);
  for (const piece of pieces) await session.write(piece);
  session.endInput();
  const said = Buffer.concat(await piecesOf(session)).toString();
  expect(await session.exitCode()).toBe(said === '' ? 0 : 1);
  return said;
}

it.skipIf(without)(
  `arrives with its name, and not if any byte is wrong${without ? `: ${without}` : ''}`,
  async () => {
    const idOf = async (): Promise<string> => (await bed.daemon.docker.getImage(BUILT).inspect()).Id;
    const id = await idOf();
    const pieces = await piecesOf(await sendImageArchive(engine, BUILT));
    await bed.daemon.docker.getImage(BUILT).remove();
    expect(await engine.hasImage(BUILT)).toBe(false);
    await expect(sendImageArchive(engine, BUILT)).rejects.toThrow(`this host has no image ${BUILT}`);
    expect(await put(pieces.slice(0, -1))).toMatch(/truncated or damaged/);
    const wrong = pieces.map((piece) => Buffer.from(piece));
    wrong[0]![0]! ^= 1;
    expect(await put(wrong)).not.toBe('');
    expect(await engine.hasImage(BUILT)).toBe(false);
    expect(await put(pieces)).toBe('');
    expect(await idOf()).toBe(id);
  },
);

it.skipIf(without)('arrives with its id, and without the layers that the engine has', async () => {
  const { docker } = bed.daemon;
  const chains = await engine.layerChains();
  const made = await docker.createContainer({ Image: TEST_IMAGE, Cmd: ['sh', '-c', 'echo changed > /line'] });
  await made.start();
  await made.wait();
  const { Id } = await made.commit({ repo: 'shop-web', tag: 'changed' });
  await made.remove();
  const image = docker.getImage('shop-web:changed');
  const carry = (offered: string[]) =>
    carryImage(engine, engine, 'shop-web:changed', offered, () => image.remove());
  expect(await carry(chains)).toBeLessThan(50_000);
  expect((await image.inspect()).Id).toBe(Id);
  expect(await carry([])).toBeGreaterThan(500_000);
});
