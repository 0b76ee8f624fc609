/**
 * A host's confirmation of the services and hosts that it knows, so that tombstones can be collected (see
 * gossip/collect.ts).
 */
import { bytes, integer, object } from '../../base/wire/shape.ts';
import type { RecordKind } from './kind.ts';

/**
 * `known`: hash of the services created up to `upTo`, and of the hosts. Whatever this host creates from
 * now on is later than `upTo`.
 */
const parse = object({ upTo: integer(), known: bytes(16, 64) });
export type GcConfirmationBody = ReturnType<typeof parse>;

export const gcConfirmationKind: RecordKind<GcConfirmationBody> = {
  writer: 'owner',
  retention: 'disk',
  parse,
  // Older versions cannot read this row but keep it when its host is removed, and all hosts must store the
  // same rows. Readers check its epoch instead.
  outlivesOrigin: true,
  mayWrite: (id, group, origin) => id === origin && group === 'services',
};
