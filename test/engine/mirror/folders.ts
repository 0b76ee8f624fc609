/**
 * Random changes to a folder, and a description of a folder that shows each difference between two of them.
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import {
  getXattr,
  makeSpecialFile,
  removeXattr,
  setTimes,
  setXattr,
  xattrNames,
} from '../../../agent/data/mirror/blocks/linux.ts';
import { MIRROR_BLOCK_BYTES, STRIPE_BYTES } from '../../../agent/data/mirror/blocks/sums.ts';

/** Returns an integer below its argument. */
export type Dice = (below: number) => number;

export function diceOf(seed: number): Dice {
  let throws = 0;
  return (below) => createHash('md5').update(`${seed} ${throws++}`).digest().readUInt32LE() % below;
}

export const bytesBy = (dice: Dice, length: number): Buffer =>
  createHash('shake128', { outputLength: length })
    .update(String(dice(2 ** 32)))
    .digest();

const placeOf = (folder: string, path: string): Buffer => Buffer.from(folder + path, 'latin1');

function pathsIn(folder: string, path = ''): string[] {
  if (!fs.lstatSync(placeOf(folder, path)).isDirectory()) return [path];
  const names = fs.readdirSync(placeOf(folder, path), 'latin1').sort();
  return [path, ...names.flatMap((name) => pathsIn(folder, `${path}/${name}`))];
}

function contentOf(place: Buffer, stats: fs.BigIntStats): string {
  if (stats.isSymbolicLink()) return fs.readlinkSync(place, 'latin1');
  return stats.isFile()
    ? `${stats.size} ${createHash('sha1').update(fs.readFileSync(place)).digest('hex')}`
    : '';
}

/** One line for each entry. The names of one inode all show the first of them. */
export function described(folder: string): string[] {
  const firstNames = new Map<bigint, string>();
  return pathsIn(folder).map((path) => {
    const place = placeOf(folder, path);
    const stats = fs.lstatSync(place, { bigint: true });
    const { ino, mode, uid, gid, mtimeNs, rdev } = stats;
    if (!firstNames.has(ino)) firstNames.set(ino, path);
    const xattrs = xattrNames(place).map((name) => `${name}=${getXattr(place, name)}`);
    const facts = [
      firstNames.get(ino),
      mode.toString(8),
      uid,
      gid,
      mtimeNs,
      rdev,
      contentOf(place, stats),
      ...xattrs,
    ];
    return `${path}: ${facts.join(' ')}`;
  });
}

/** Few names, so that one name soon stands for entries of all kinds. */
const NAMES = ['a', 'b', 'c', 'd', 'caf\xe9\n'];
const IS_ROOT = process.getuid?.() === 0;

/** Offsets and sizes lie near the borders of blocks and stripes. */
const offsetBy = (dice: Dice): number =>
  Math.max(0, dice(3) * STRIPE_BYTES + dice(3) * MIRROR_BLOCK_BYTES + [-1, 0, 1, 5_000][dice(4)]!);

function writeSome(dice: Dice, place: Buffer): void {
  const fd = fs.openSync(place, 'r+');
  const length = [1, 8_192, MIRROR_BLOCK_BYTES, MIRROR_BLOCK_BYTES + 1, STRIPE_BYTES + 7][dice(5)]!;
  fs.writeSync(fd, dice(5) === 0 ? Buffer.alloc(length) : bytesBy(dice, length), 0, length, offsetBy(dice));
  fs.closeSync(fd);
}

/** Makes one random change. Symbolic links lead to `outside`, where no copy may ever write. */
export function change(dice: Dice, folder: string, outside: string): void {
  const all = pathsIn(folder).map((path) => ({ place: placeOf(folder, path), path }));
  const pick = (isFit: (stats: fs.Stats) => boolean) => {
    const fit = all.filter(({ place }) => isFit(fs.lstatSync(place)));
    return fit.length > 0 ? fit[dice(fit.length)] : undefined;
  };
  const file = pick((stats) => stats.isFile())?.place;
  const plain = pick((stats) => stats.isFile() || stats.isDirectory())!.place;
  const any = pick(() => true)!;
  const newPath = `${pick((stats) => stats.isDirectory())!.path}/${NAMES[dice(NAMES.length)]}`;
  const remove = (path: string): void => {
    if (!fs.lstatSync(placeOf(folder, path), { throwIfNoEntry: false })) return;
    for (const place of pathsIn(folder, path)
      .map((one) => placeOf(folder, one))
      .reverse())
      (fs.lstatSync(place).isDirectory() ? fs.rmdirSync : fs.unlinkSync)(place);
  };
  const fresh = (): Buffer => {
    remove(newPath);
    return placeOf(folder, newPath);
  };
  const isApart = !`${newPath}/`.startsWith(`${any.path}/`) && !any.path.startsWith(`${newPath}/`);
  const changes = [
    () => fs.mkdirSync(fresh()),
    () => fs.writeFileSync(fresh(), bytesBy(dice, dice(100))),
    () => fs.writeFileSync(fresh(), bytesBy(dice, offsetBy(dice))),
    () => fs.symlinkSync(dice(3) === 0 ? 'a' : outside, fresh()),
    () => makeSpecialFile(fresh(), fs.constants.S_IFIFO | 0o640, 0n),
    () => isApart && !fs.lstatSync(any.place).isDirectory() && fs.linkSync(any.place, fresh()),
    () => isApart && fs.renameSync(any.place, fresh()),
    () => any.path !== '' && remove(any.path),
    () => file && writeSome(dice, file),
    () => file && writeSome(dice, file),
    () => file && fs.truncateSync(file, offsetBy(dice)),
    () => file && keepingTime(file, () => writeSome(dice, file)),
    () => fs.chmodSync(plain, 0o700 | dice(0o10000)),
    () => IS_ROOT && fs.lchownSync(any.place, dice(3), dice(3) * 70_000),
    () => setTimes(any.place, BigInt(dice(2 ** 31)) * 999_999_937n),
    () => setXattr(plain, `user.${dice(2)}`, bytesBy(dice, dice(20)).toString('base64')),
    () => xattrNames(plain).includes('user.0') && removeXattr(plain, 'user.0'),
  ];
  changes[dice(changes.length)]!();
}

export function keepingTime(place: Buffer, write: () => void): void {
  const { mtimeNs } = fs.lstatSync(place, { bigint: true });
  write();
  setTimes(place, mtimeNs);
}
