/** Asks the agent whether applications accept their domains (rule E24). */
import type { VisitInfo } from '../../../protocol/base/contract/domains.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';
import { orNone } from '../wait/look.ts';

const VISIT_MS = 15_000;

export const visitDomains = (context: Context, name: string): Promise<VisitInfo[]> =>
  orNone(context.call('GET /visits/:name', { params: { name }, deadlineMs: VISIT_MS }));

/** Returns false, and says why, if an application turns visitors away. */
export function areAccepted(context: Context, visits: readonly VisitInfo[]): boolean {
  const faults = visits.flatMap(({ faults }) => faults);
  for (const fault of faults) context.tell(`shoal: the service is deployed, but ${oneLine(fault)}`);
  return faults.length === 0;
}
