/** The report of one observer about one endpoint of a host whose agent is down or stalled (rule V11). */

import { flag, integer, object, optional } from '../../base/wire/shape.ts';
import { isReportedHostGone } from './alert.ts';
import type { RecordKind } from './kind.ts';

/** id = host, group = claim (`slot|generation`) */
const parse = object({
  incarnation: integer(),
  dead: flag,
  /** a container without a published TCP port answers at its own address (rule V21) */
  reached: optional(flag),
});
export type EndpointProbeBody = ReturnType<typeof parse>;

export const endpointProbeKind: RecordKind<EndpointProbeBody> = {
  writer: 'owner',
  retention: 'memory',
  parse,
  mayWrite: (id, _group, origin) => id !== origin,
  isVoid: isReportedHostGone,
};
