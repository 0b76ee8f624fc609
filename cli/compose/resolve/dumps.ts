/** Recognizes a mount of database dumps. They change between deploys, so a copy would let a restore read an old one. */
import type { MountDraft } from '../draft.ts';

const DUMP_FOLDER = /[/_.-](backup|dump)s?(\/|$)/i;
const DUMP_FILE = /\.(sql|dump|pgdump|bak|backup|archive|rdb|db|sqlite3?|tar|tgz|zip|gz|bz2|xz|zst)$/i;
/** A database reads these only to fill a new volume, on whichever host that is. */
const FIRST_DATA = '/docker-entrypoint-initdb.d';

/** `filesIn` lists the mount's content. A folder `./backup` may have only scripts, which are copied as usual. */
export function hasDumps({ source, target }: MountDraft, filesIn: () => { path: string }[]): boolean {
  if (!DUMP_FOLDER.test(source) || target.startsWith(FIRST_DATA)) return false;
  return DUMP_FILE.test(source) || filesIn().some(({ path }) => DUMP_FILE.test(path));
}
