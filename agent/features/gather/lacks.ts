/**
 * The call `lacks`: asks the hosts which requirements of a dry run they do not meet, such as files and GPUs
 * (rule C30).
 */

import type { HostRequirement } from '../../../protocol/base/engine.ts';
import { list, object, text, type Validator } from '../../../protocol/base/wire/shape.ts';
import type { UnmetByHost } from '../../../protocol/control/commands/dry-run.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import type { AskContext } from '../../between/calls/ask-hosts.ts';
import { queryCall } from '../../between/calls/question.ts';
import type { Engine } from '../../drivers/engine/engine.ts';

/** Timeout for a host's answer. The dry run names a host that timed out, if it would get a task. */
const ASK_MS = 2_000;

export interface RequirementsContext {
  engine: Pick<Engine, 'lacks'>;
}

const requirementList = object({ requirements: list(text(4_200) as Validator<HostRequirement>) });

export const unmetRequirementsCall = queryCall({
  call: 'lacks',
  wanted: requirementList,
  answer: requirementList,
  here: async ({ engine }: RequirementsContext, { requirements }) => ({
    requirements: (await engine.lacks?.(requirements)) ?? [],
  }),
});

export async function findUnmetRequirements(
  member: AskContext & RequirementsContext,
  requirements: HostRequirement[],
): Promise<UnmetByHost> {
  if (requirements.length === 0) return new Map();
  const asked = await unmetRequirementsCall.ask(
    member,
    [...member.loop.read(liveHosts)],
    ASK_MS,
    { requirements },
    { isOptional: true },
  );
  return new Map(asked.map((one) => [one.host, 'answer' in one ? one.answer.requirements : null]));
}
