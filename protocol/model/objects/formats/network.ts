/** The format of networks: one row of the group `Network`, with the name among its fields. */
import { NETWORK_GROUP } from '../../../rows/records/object.ts';
import { latestEntry } from '../../../rows/records/table.ts';
import { rowSizeFault } from '../../../rows/records/write.ts';
import { newStampId, removeService, writeGroup } from '../../services/write.ts';
import { objectHeadersOf } from '../headers.ts';
import type { StorageFormat } from './format.ts';

export const networkStorageFormat: StorageFormat = {
  held: ({ table }, { type }) => objectHeadersOf(table, NETWORK_GROUP, type),
  open: ({ table }, _type, { id }) => latestEntry(table, 'service', id, NETWORK_GROUP)?.body.value,
  misfit: ({ config }, _type, _name, value) =>
    rowSizeFault(config.tunables, NETWORK_GROUP, { writes: 1, value }),
  write: (state, _type, _name, value, [held]) =>
    writeGroup(state, held?.id ?? newStampId(state), NETWORK_GROUP, value),
  end: (state, { id }) => removeService(state, id),
};
