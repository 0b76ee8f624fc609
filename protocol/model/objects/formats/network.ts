/** The format of networks: one row of the group `Network`, with the name among its fields. */
import { NETWORK_GROUP } from '../../../rows/records/object.ts';
import { latest } from '../../../rows/records/table.ts';
import { rowSizeFault } from '../../../rows/records/write.ts';
import { newId, removeService, writeGroup } from '../../services/write.ts';
import { headersOf } from '../headers.ts';
import type { Format } from './format.ts';

export const networkFormat: Format = {
  held: ({ table }, { type }) => headersOf(table, NETWORK_GROUP, type),
  open: ({ table }, _type, { id }) => latest(table, 'service', id, NETWORK_GROUP)?.body.value,
  misfit: ({ config }, _type, _name, value) =>
    rowSizeFault(config.tunables, NETWORK_GROUP, { writes: 1, value }),
  write: (state, _type, _name, value, [held]) =>
    writeGroup(state, held?.id ?? newId(state), NETWORK_GROUP, value),
  end: (state, { id }) => removeService(state, id),
};
