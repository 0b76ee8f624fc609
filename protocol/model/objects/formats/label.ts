/** The format of the mesh's settings: labels in rows of kind `node` under the mesh's id, which hosts of every version keep and merge. */
import { isLabelGroup, labelGroup, labelKey } from '../../../rows/records/label.ts';
import { entriesOf, latest } from '../../../rows/records/table.ts';
import { rowSizeFault, writeAt } from '../../../rows/records/write.ts';
import type { Format } from './format.ts';

export const labelFormat: Format = {
  held: ({ table, identity: { mesh } }) =>
    entriesOf(table, 'node', mesh)
      .filter(({ row, body }) => isLabelGroup(row.group) && body.value !== undefined)
      .filter((entry) => entry === latest(table, 'node', mesh, entry.row.group))
      .map(({ row }) => ({ id: row.group, name: labelKey(row.group), stamp: row.hlc, row })),
  open: ({ table, identity }, _type, { id }) => latest(table, 'node', identity.mesh, id)?.body.value,
  misfit: ({ config }, _type, name, value) => rowSizeFault(config.tunables, labelGroup(name), { value }),
  write: (state, _type, name, value) =>
    writeAt(state, 'node', state.identity.mesh, labelGroup(name), { value: String(value) }),
  end: (state, { id }) => writeAt(state, 'node', state.identity.mesh, id, { value: undefined }),
};
