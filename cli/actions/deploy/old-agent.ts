import { isOlderVersion, PREVIOUS_SHOAL_RELEASE } from '../../../protocol/base/formats/releases.ts';
import { shellQuote } from '../../../protocol/base/text/shell-word.ts';
import { CommandError, UsageError } from '../../base/failure.ts';
import { versionText } from '../../base/process/own-version.ts';
import type { Context } from '../../connection/context.ts';

/** Refuses an agent that is too old for a deploy. */
export async function checkAgent(context: Context): Promise<void> {
  const { data: agent } = await context.call('GET /ping', {});
  if (!isOlderVersion(agent.version, PREVIOUS_SHOAL_RELEASE)) return;
  const message =
    `the agent of ${agent.host} runs ${versionText(agent)}, and this program deploys only to ${PREVIOUS_SHOAL_RELEASE} or later: ` +
    `upgrade it with \`shoal host upgrade ${shellQuote(agent.host)}\`, or use another host with -H`;
  throw new CommandError({ code: 'NOT_ALLOWED', message });
}

/** Refuses a feature that an agent before `release` would ignore. */
export async function requireRelease(context: Context, release: string, feature: string): Promise<void> {
  const { data: agent } = await context.call('GET /ping', {});
  if (!isOlderVersion(agent.version, release)) return;
  throw new UsageError(
    `${feature} needs shoal ${release} on ${agent.host}: run \`shoal host upgrade ${shellQuote(agent.host)}\` first`,
  );
}
