/** Refuses to deploy to an agent before the previous release. It would ignore access rules, schedules and backups in silence. */
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { LISTENS_LABEL, READS_FOLDERS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { isOlder, PREVIOUS_RELEASE, RELEASE } from '../../../protocol/base/formats/releases.ts';
import { shellWord } from '../../../protocol/base/text/shell-word.ts';
import { CommandError } from '../../base/failure.ts';
import { versionText } from '../../base/process/own-version.ts';
import type { Context } from '../../connection/context.ts';

/** Returns the agent's version. `feature`: something in the request that only an agent of this release understands. */
export async function refuseOldAgent(context: Context, feature?: string): Promise<string> {
  const { data: agent } = await context.call('GET /ping', {});
  if (!isOlder(agent.version, feature ? RELEASE : PREVIOUS_RELEASE)) return agent.version;
  const need = feature ? `${feature} needs ${RELEASE}` : `this program deploys only to ${PREVIOUS_RELEASE}`;
  const message =
    `the agent of ${agent.host} runs ${versionText(agent)}, and ${need} or later: ` +
    `upgrade it with \`shoal host upgrade ${shellWord(agent.host)}\`, or use another host with -H`;
  throw new CommandError({ code: 'NOT_ALLOWED', message });
}

/** Drops the labels that the client adds by itself and an agent of 0.4 does not know. It would refuse them from a deployer. */
export function withKnownLabels(services: ServiceSpec[], agentVersion: string): ServiceSpec[] {
  if (!isOlder(agentVersion, RELEASE)) return services;
  return services.map((spec) => {
    const { [LISTENS_LABEL]: _listens, [READS_FOLDERS_LABEL]: _reads, ...Labels } = spec.Labels ?? {};
    return { ...spec, Labels };
  });
}
