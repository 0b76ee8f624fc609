/** The writable folders of a global service that no host creates, not even one that joins later (rule D6). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { list, text } from '../../base/wire/shape.ts';
import type { Table } from '../../rows/records/table.ts';
import { NEEDED_FOLDERS_GROUP, readDeployFact } from './deploy-facts.ts';
import { bindsPath } from './options/mounts.ts';
import { isGlobal } from './parts.ts';

const shape = list(text(4_096));

export const storedNeededFolders = (table: Table, id: string): string[] =>
  readDeployFact(table, id, NEEDED_FOLDERS_GROUP, shape) ?? [];

export const neededFoldersOf = (table: Table, id: string, spec: ServiceSpec): string[] =>
  isGlobal(spec) ? storedNeededFolders(table, id).filter((path) => bindsPath(spec, path)) : [];
