/** The call `lacks`: asks the hosts which requirements of a dry run they do not meet, such as files and GPUs (rule C30). */

import type { Requirement } from '../../../protocol/base/engine.ts';
import { type Check, list, object, text } from '../../../protocol/base/wire/shape.ts';
import type { Lacks } from '../../../protocol/control/commands/dry-run.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import type { Asking } from '../../between/calls/ask-hosts.ts';
import { question } from '../../between/calls/question.ts';
import type { Engine } from '../../drivers/engine/engine.ts';

/** Timeout for a host's answer. The dry run names a host that timed out, if it would get a task. */
const ASK_MS = 2_000;

export interface Checking {
  engine: Pick<Engine, 'lacks'>;
}

const requirementList = object({ requirements: list(text(4_200) as Check<Requirement>) });

export const lacksCall = question({
  call: 'lacks',
  wanted: requirementList,
  answer: requirementList,
  here: async ({ engine }: Checking, { requirements }) => ({
    requirements: (await engine.lacks?.(requirements)) ?? [],
  }),
});

export async function findLacks(member: Asking & Checking, requirements: Requirement[]): Promise<Lacks> {
  if (requirements.length === 0) return new Map();
  const asked = await lacksCall.ask(
    member,
    [...member.loop.read(liveHosts)],
    ASK_MS,
    { requirements },
    { isOptional: true },
  );
  return new Map(asked.map((one) => [one.host, 'answer' in one ? one.answer.requirements : null]));
}
