/** Keeps the files that a restore replaces, if the disk has room for them (rule G10). */
import { execFile } from 'node:child_process';
import { existsSync, renameSync, statfsSync } from 'node:fs';
import { promisify } from 'node:util';
import { isFolder } from '../../../protocol/base/formats/folder.ts';
import { shellWord } from '../../../protocol/base/text/shell-word.ts';
import { hostWord } from '../../../protocol/membership/verdict/view.ts';
import { asideName, copyBack } from '../../../protocol/model/volumes/aside.ts';
import { isOnEachHost } from '../../../protocol/model/volumes/known.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { Loop } from '../../loop/loop.ts';
import { decide } from '../volumes/decide.ts';

/** `batch` is the same for all volumes of one restore, which a revert takes back together. */
export type Keeper = { engine: Engine; loop: Pick<Loop, 'read' | 'command'>; batch?: number | undefined };

const SPARE_BYTES = 5 * 1024 ** 3;

/** False for the note on a bind mount, on the volume of a global service, or on files that were not kept. */
export const offersRevert = (note: string): boolean => note.includes('`shoal volume revert ');

/** True for the note on a bind mount whose files were kept. */
export const offersRename = (note: string, folder: string): boolean =>
  note.includes(` files of ${folder} are now `);

/** A disk with less than a tenth of its room, and less than 5 GiB, keeps only files that would not give it a quarter more. */
async function expectRoom(path: string): Promise<void> {
  const { bavail, blocks, bsize } = statfsSync(path);
  if (bavail * 10 >= blocks || bavail * bsize >= SPARE_BYTES) return;
  const { stdout } = await promisify(execFile)('du', ['-sk', path]);
  if (4 * 1024 * Number.parseInt(stdout, 10) > bavail * bsize)
    throw new Error('there is not enough disk space for them');
}

async function placeFor({ engine, loop }: Keeper, volume: string, real: string) {
  const stamped = (stem: string): string =>
    loop.read((state) => asideName(state, stem, Date.now(), () => false));
  await expectRoom(real);
  if (!isFolder(volume)) {
    const name = stamped(volume);
    return { name, path: await engine.volumeFolder(name) };
  }
  let path = real + stamped('');
  while (existsSync(path)) path += '+';
  return { name: null, path };
}

/**
 * Finds a place for the files at `real`, before they are replaced. The result renames them from where they are afterwards, at once, and returns
 * a note for the operator. Neither throws.
 */
export async function prepareToKeepFiles(
  keeper: Keeper,
  volume: string,
  real: string,
): Promise<(former: string) => Promise<string>> {
  const { loop, batch } = keeper;
  const notKept = (error: unknown): string =>
    `the previous files of ${volume} were not kept: ${firstLineOf(error)}`;
  const place = await placeFor(keeper, volume, real).catch(notKept);
  return async (former) => {
    if (typeof place === 'string') return place;
    const { name, path } = place;
    try {
      renameSync(former, path);
    } catch (error) {
      return notKept(error);
    }
    const where = `the previous files of ${volume} are now at ${shellWord(path)} on that host`;
    if (name === null)
      return `${where}: to revert, stop the tasks that use it and rename the previous files back`;
    const back = loop.read((state) =>
      isOnEachHost(state, volume)
        ? copyBack(name, volume, hostWord(state, state.self))
        : `\`shoal volume revert ${name}\` goes back to them`,
    );
    return decide(loop, { command: 'volumeAside', volume: name, of: volume, batch }).then(
      () =>
        `the previous files of ${volume} are set aside: ${back}, and \`shoal volume rm ${name}\` deletes them`,
      () => where,
    );
  };
}
