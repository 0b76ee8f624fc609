import { isOlder, PREVIOUS_RELEASE } from '../../../protocol/base/formats/releases.ts';
import { shellWord } from '../../../protocol/base/text/shell-word.ts';
import { CommandError } from '../../base/failure.ts';
import { versionText } from '../../base/process/own-version.ts';
import type { Context } from '../../connection/context.ts';

/** Refuses an agent that is too old for a deploy, and tells whether it is one of 0.5. */
export async function checkAgent(context: Context): Promise<{ isOldAgent: boolean }> {
  const { data: agent } = await context.call('GET /ping', {});
  if (!isOlder(agent.version, PREVIOUS_RELEASE)) return { isOldAgent: isOlder(agent.version, '0.6') };
  const message =
    `the agent of ${agent.host} runs ${versionText(agent)}, and this program deploys only to ${PREVIOUS_RELEASE} or later: ` +
    `upgrade it with \`shoal host upgrade ${shellWord(agent.host)}\`, or use another host with -H`;
  throw new CommandError({ code: 'NOT_ALLOWED', message });
}
