/** Finds the host on which a Compose project runs. */
import type { HostId } from '../../../protocol/base/identity.ts';
import { hostName, liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { ApiError } from '../../base/api-error.ts';
import { type AskContext, type HostAnswer, hostsNotLeft } from '../../between/calls/ask-hosts.ts';
import type { DockerApi } from '../../drivers/engine/docker/connection.ts';
import { composeCountsCall } from './call.ts';
import type { ComposeCounts } from './containers.ts';

const ASK_MS = 5_000;
/** An ordinary deploy waits only briefly for what is merely a note. */
const NOTE_MS = 1_000;

export type ComposeContext = AskContext & { docker: DockerApi | null };

export const askForComposeCounts = (
  member: ComposeContext,
  stack: string,
  hosts = hostsNotLeft(member),
): Promise<HostAnswer<ComposeCounts>[]> => composeCountsCall.ask(member, hosts, ASK_MS, { stack });

export const hostsWithContainers = (
  asked: readonly HostAnswer<ComposeCounts>[],
  count: keyof ComposeCounts,
): HostId[] => asked.flatMap((one) => ('answer' in one && one.answer[count] > 0 ? one.host : []));

export const hostNamesText = ({ loop }: ComposeContext, hosts: readonly HostId[]): string =>
  loop.read((state) => hosts.map((host) => hostName(state, host)).sort()).join(' and ');

/**
 * If several hosts run a project of this name, chooses this host's. `others` names the rest. Throws a
 * one-line error if none runs or the choice is unclear.
 */
export async function findComposeProject(
  member: ComposeContext,
  stack: string,
): Promise<{ host: HostId; others: HostId[] }> {
  const asked = await askForComposeCounts(member, stack);
  const running = hostsWithContainers(asked, 'running');
  const host = running.length === 1 ? running[0] : running.find((one) => one === member.identity.host);
  if (host === undefined && running.length > 1)
    throw new ApiError(
      'BAD_REQUEST',
      `a Compose project ${stack} is running on ${hostNamesText(member, running)}: run the command on the host whose project you mean`,
    );
  if (host === undefined) throw notRunning(member, stack, asked);
  if (member.loop.read((state) => state.gossip.members.get(host)?.role) === 'worker')
    throw new ApiError(
      'NOT_ALLOWED',
      `the Compose project ${stack} is running on ${hostNamesText(member, [host])}, which joined as a worker and cannot deploy: rejoin that host as an operator, or stop the project and deploy without --replace-compose, using a placement constraint to keep services with anonymous volumes on that host`,
    );
  return { host, others: running.filter((one) => one !== host) };
}

/** Names the hosts that run a Compose project with the name of a new stack. */
export async function composeHosts(member: ComposeContext, stack: string | null): Promise<string[]> {
  const { live, isNew } = member.loop.read((state) => ({
    live: [...liveHosts(state)],
    isNew: ![...state.services.values()].some((service) => service.stack === stack),
  }));
  if (stack === null || !isNew) return [];
  const asked = await composeCountsCall.ask(member, live, NOTE_MS, { stack }, { isOptional: true });
  return hostsWithContainers(asked, 'running')
    .map((host) => hostNamesText(member, [host]))
    .sort();
}

/** Returns a note if a new stack has the name of a running Compose project. */
export async function composeClashNotes(member: ComposeContext, stack: string | null): Promise<string[]> {
  const hosts = await composeHosts(member, stack);
  if (hosts.length === 0) return [];
  return [
    `the Compose project ${stack} is running on ${hosts.join(' and ')}: \`shoal deploy --replace-compose\` replaces it`,
  ];
}

function notRunning(
  member: ComposeContext,
  stack: string,
  asked: readonly HostAnswer<ComposeCounts>[],
): ApiError {
  const stopped = hostsWithContainers(asked, 'all');
  if (stopped.length > 0)
    return new ApiError(
      'NOT_RUNNING',
      `the Compose project ${stack} on ${hostNamesText(member, stopped)} is stopped: if it was already replaced, omit --replace-compose, otherwise run \`docker compose start\` first`,
    );
  const silent = asked.flatMap((one) =>
    'reason' in one ? `; ${hostNamesText(member, [one.host])} could not be checked (${one.reason})` : [],
  );
  return new ApiError(
    'NOT_FOUND',
    `no host is running a Compose project ${stack}: use the name that \`docker compose ls\` shows, or omit --replace-compose${silent.join('')}`,
  );
}
