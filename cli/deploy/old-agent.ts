/** Refuses to deploy to an agent before the previous release. It would ignore access rules, schedules and backups in silence. */
import { isOlder, PREVIOUS_RELEASE, RELEASE } from '../../protocol/base/formats/releases.ts';
import { shellWord } from '../../protocol/base/text/shell-word.ts';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';
import { versionText } from '../process/own-version.ts';

/** `feature`: something in the request that only an agent of this release understands. */
export async function refuseOldAgent(context: Context, feature?: string): Promise<void> {
  const { data: agent } = await context.call('GET /ping', {});
  if (!isOlder(agent.version, feature ? RELEASE : PREVIOUS_RELEASE)) return;
  const need = feature ? `${feature} needs ${RELEASE}` : `this program deploys only to ${PREVIOUS_RELEASE}`;
  const message =
    `the agent of ${agent.host} runs ${versionText(agent)}, and ${need} or later: ` +
    `upgrade it with \`shoal host upgrade ${shellWord(agent.host)}\`, or use another host with -H`;
  throw new CommandError({ code: 'NOT_ALLOWED', message });
}
