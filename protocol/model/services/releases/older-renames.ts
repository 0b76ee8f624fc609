/** Reads the services that a rename by 0.8 has removed, and that it has stored with their successor. */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { list, object, plainObject, readIfValid } from '../../../base/wire/shape.ts';
import { latestEntry, type Table } from '../../../rows/records/table.ts';
import { isReadableSpec } from '../check.ts';

const GROUP = 'Former.predecessors';

const shape = object({ services: list(object({ spec: plainObject })) });

export function olderPredecessors(table: Table, id: string): ServiceSpec[] {
  const value = latestEntry(table, 'service', id, GROUP)?.body.value;
  const { services = [] } = (value ? readIfValid(shape, value, GROUP) : undefined) ?? {};
  return services.flatMap(({ spec }) => (isReadableSpec(spec) ? spec : []));
}
