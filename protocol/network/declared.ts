/**
 * Networks that operators have made. Services need none, since a network is a name that they share, but Docker's clients make one
 * before they use it. Each is a row of kind `service`, for the reasons in `records/file.ts`.
 */
import type { NetworkInput } from '../contract/backup.ts';
import { labelsCheck } from '../files/details.ts';
import { idsOf, latest, type Table } from '../records/table.ts';
import { flag, object, optional, readStored, text } from '../wire/shape.ts';

export const NETWORK_GROUP = 'Network';

const networkCheck = object({
  name: text(200),
  labels: labelsCheck,
  isInternal: flag,
  isAttachable: flag,
  options: optional(labelsCheck),
});
export type Network = NetworkInput;

/** Oldest first. Both sides of a partition may have made one name, and then the older row counts. */
export const declaredNetworks = (table: Table): (Network & { id: string })[] =>
  idsOf(table, 'service')
    .sort()
    .flatMap((id) => {
      const entry = latest(table, 'service', id, NETWORK_GROUP);
      const network = entry && readStored(networkCheck, entry.body.value, '');
      if (!network) return [];
      const { options, ...rest } = network;
      return { ...rest, ...(options && { options }), id };
    });
