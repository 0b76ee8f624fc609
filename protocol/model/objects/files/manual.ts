/** Tells content that only a command has set from content that a compose file has too. */

import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { State } from '../../../base/state.ts';
import { hlcOfStamp, hlcWall } from '../../../base/time.ts';
import { FILE_GROUPS } from '../../../rows/records/object.ts';
import { hasEntry, type Table } from '../../../rows/records/table.ts';
import { writeAtCommandStamp } from '../../../rows/records/write.ts';
import { isFileVersionReadable, isSameFileContent, type StoredFileContent } from './content.ts';
import { fileDetailsOf } from './details.ts';
import { type FileVersion, fileVersionsOf, readFileVersion } from './versions.ts';

function isOfComposeFile(table: Table, { id, stack, isByCommand }: FileVersion): boolean {
  if (stack !== null || hasEntry(table, 'service', id, FILE_GROUPS.adopted)) return true;
  // `docker stack deploy` labels the files that it creates. Later versions only inherit the label.
  const { labels, createdAt } = fileDetailsOf(table, id);
  return !isByCommand && STACK_LABEL in labels && createdAt === hlcWall(hlcOfStamp(id));
}

/** Records that a compose file has the content of this version, so that later edits of it lose nothing. */
export function adoptFileVersion(state: State, id: string): void {
  const version = readFileVersion(state.table, id);
  if (version && !isOfComposeFile(state.table, version))
    writeAtCommandStamp(state, 'service', id, FILE_GROUPS.adopted, { writes: 1, value: true });
}

/** True if this content of a compose file would replace a value that no compose file has had. */
export function replacesManualContent(state: State, content: StoredFileContent): boolean {
  const [held, ...earlier] = fileVersionsOf(state.table, content.kind, content.name);
  if (!held || isOfComposeFile(state.table, held) || isSameFileContent(state, held.id, content)) return false;
  if (held.isByCommand) return true;
  // Releases before 0.9 recorded no adoption. There, a file that has been edited since counts as up to date.
  const isComparable = earlier.some(
    (one) => isOfComposeFile(state.table, one) && isFileVersionReadable(state, one.id),
  );
  return !isComparable || earlier.some(({ id }) => isSameFileContent(state, id, content));
}
