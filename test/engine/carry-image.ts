import { awaitSessionSuccess } from '../../agent/drivers/engine/copy.ts';
import type { Engine } from '../../agent/drivers/engine/engine.ts';
import { sendImageArchive } from '../../agent/features/images/give.ts';
import { loadImageArchive } from '../../agent/features/images/take.ts';

/**
 * Moves an image between engines as agents do, without the layers in `chains`. Returns the bytes that
 * travelled.
 */
export async function carryImage(
  source: Engine,
  target: Engine,
  image: string,
  chains: string[],
  meanwhile?: () => Promise<unknown>,
  id: string | null = null,
): Promise<number> {
  const pieces: Uint8Array[] = [];
  for await (const { bytes } of (await sendImageArchive(source, image, chains)).output) pieces.push(bytes);
  await meanwhile?.();
  const session = loadImageArchive(target, image, true, id);
  for (const piece of pieces) await session.write(piece);
  session.endInput();
  await awaitSessionSuccess(session);
  return pieces.reduce((sum, { length }) => sum + length, 0);
}
