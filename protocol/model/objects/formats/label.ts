/**
 * The format of the mesh's settings: labels in rows of kind `node` under the mesh's id, which hosts of every
 * version keep and merge.
 */
import { isLabelGroup, labelGroup, labelKeyOfGroup } from '../../../rows/records/label.ts';
import { entriesOf, latestEntry } from '../../../rows/records/table.ts';
import { rowSizeFault, writeAtCommandStamp } from '../../../rows/records/write.ts';
import type { StorageFormat } from './format.ts';

export const meshSettingStorageFormat: StorageFormat = {
  held: ({ table, identity: { mesh } }) =>
    entriesOf(table, 'node', mesh)
      .filter(({ row, body }) => isLabelGroup(row.group) && body.value !== undefined)
      .filter((entry) => entry === latestEntry(table, 'node', mesh, entry.row.group))
      .map(({ row }) => ({ id: row.group, name: labelKeyOfGroup(row.group), stamp: row.hlc, row })),
  open: ({ table, identity }, _type, { id }) => latestEntry(table, 'node', identity.mesh, id)?.body.value,
  misfit: ({ config }, _type, name, value) => rowSizeFault(config.tunables, labelGroup(name), { value }),
  write: (state, _type, name, value) =>
    writeAtCommandStamp(state, 'node', state.identity.mesh, labelGroup(name), { value: String(value) }),
  end: (state, { id }) => writeAtCommandStamp(state, 'node', state.identity.mesh, id, { value: undefined }),
};
