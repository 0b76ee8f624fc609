/** The call `load`: the CPU that a host's autoscaled replicas use, and its room for more. */
import type { HostId } from '../../../protocol/base/identity.ts';
import { dictionary, integer, object, optional } from '../../../protocol/base/wire/shape.ts';
import type { AutoscaleReports } from '../../../protocol/control/duties/autoscale/readings.ts';
import { autoscaleReport } from '../../../protocol/reconcile/containers/used-cpu.ts';
import { type AskContext, answeredOnly } from './ask-hosts.ts';
import { emptyRequestShape, queryCall } from './question.ts';

const MAX_REPLICAS = 10_000;
const ANSWER_MS = 5_000;

export const cpuLoadCall = queryCall({
  call: 'load',
  wanted: emptyRequestShape,
  answer: object({
    cpuMille: integer(),
    idleNanoCpus: integer(),
    headroomBytes: integer(),
    replicas: dictionary(
      object({ cpuMille: integer(), threadMille: optional(integer()), upMs: integer() }),
      MAX_REPLICAS,
    ),
  }),
  here: async ({ loop }: Pick<AskContext, 'loop'>) => loop.read(autoscaleReport),
});

export async function askCpuLoads(member: AskContext, hosts: HostId[]): Promise<AutoscaleReports> {
  const asked = await cpuLoadCall.ask(member, hosts, ANSWER_MS, {}, { isOptional: true });
  return Object.fromEntries(answeredOnly(asked).map(({ host, answer }) => [host, answer]));
}
