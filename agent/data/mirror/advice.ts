/** Says how the pause of a copy gets shorter. That depends on where its time goes (rule M5). */
import { statfsSync } from 'node:fs';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { mountContaining } from '../../base/system/mounts.ts';

/** xfs and btrfs */
const WITH_REFLINKS = [0x5846_5342, 0x9123_683e];

export const supportsReflinks = (folder: string): boolean =>
  tryOr(false, () => WITH_REFLINKS.includes(statfsSync(folder).type));

export interface PauseDetails {
  /** the name of this host */
  host: string;
  volumes: readonly string[];
  folders: readonly string[];
  /** the room that the volumes take */
  bytes: number;
  /** how long the last scan of all files took */
  lookMs: number;
  /** `max_pause` applies */
  isStandby: boolean;
}

/** Thrice the data, in steps of 10 GB: standbys and backups need room too. */
const roomFor = (bytes: number): string => `${Math.max(1, Math.ceil((3 * bytes) / 1e10)) * 10}G`;

export function shorterPauseAdvice(
  { host, volumes, folders, bytes, lookMs, isStandby }: PauseDetails,
  ms: number,
): string {
  const or = isStandby ? ', or raise `max_pause`' : '';
  if (2 * lookMs >= ms) return `every file is checked during the pause, so reduce the number of files${or}`;
  const at = folders.findIndex((folder) => !supportsReflinks(folder));
  const [volume, folder] = [volumes[at], folders[at]];
  if (volume === undefined || folder === undefined)
    return `the pause lasts until the latest writes are flushed to disk, so use a faster disk${or}`;
  const cause = `on ${mountContaining(folder).type} each changed file is read in full`;
  return isBindPath(volume)
    ? `${cause}, so put ${volume} on xfs or btrfs`
    : `${cause}, so move the volumes to xfs with \`${shoalCommand('host', 'volumes', host, roomFor(bytes))}\`${or}`;
}
