/**
 * `shoal version`: prints the versions and commits of this program and the agent, and names hosts with
 * another build. Works without an agent.
 */
import type { HostInfo, PingInfo } from '../../protocol/base/contract/api.ts';
import { CommandError } from '../base/failure.ts';
import { OWN_VERSION, type Versioned, versionText } from '../base/process/own-version.ts';
import { type Context, sayJson } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

const DEADLINE_MS = 1_000;

const askAgent = async (context: Context): Promise<PingInfo | CommandError> => {
  try {
    return (await context.call('GET /ping', { deadlineMs: DEADLINE_MS })).data;
  } catch (error) {
    if (error instanceof CommandError) return error;
    throw error;
  }
};

interface HostVersion extends Versioned {
  name: string;
  level: number | undefined;
}

/** Versions of all hosts of the mesh; null without an agent or a mesh. */
const hostVersions = async (
  context: Context,
  agent: PingInfo | CommandError,
): Promise<HostVersion[] | null> => {
  if (agent instanceof CommandError || agent.mesh === null) return null;
  const answer = await context.call('GET /hosts', { deadlineMs: DEADLINE_MS }).catch(() => null);
  const present = ({ state }: HostInfo): boolean => state !== 'left';
  return (
    answer?.data
      .filter(present)
      .map(({ name, version, build, level }) => ({ name, version, build, level })) ?? null
  );
};

const namesOf = (hosts: readonly HostVersion[]): string => hosts.map(({ name }) => name).join(', ');

/**
 * Names the hosts of each build if they differ. Mixed versions work together, but are meant for upgrades
 * only.
 */
const meshLine = (hosts: readonly HostVersion[], { style }: Context): string => {
  const parts = [...Map.groupBy(hosts, versionText)].map(([text, of]) => `${text}: ${namesOf(of)}`);
  if (parts.length > 1) return style.bad(`agents differ in version: ${parts.join('; ')}`);
  const same = `all ${hosts.length} hosts run the same version`;
  const isSure = hosts.length < 2 || hosts[0]?.build !== undefined;
  return style.dim(
    isSure ? same : `${same} number, but this agent cannot tell whether they run the same build`,
  );
};

const agentLine = (agent: PingInfo | CommandError): string => {
  if (agent instanceof CommandError) return `agent: ${agent.message}`;
  const level = agent.meshLevel === undefined ? '' : ` at protocol level ${agent.meshLevel}`;
  return `agent ${versionText(agent)} on ${agent.host}, ${agent.mesh === null ? 'in no mesh yet' : `mesh ${agent.mesh}${level}`}`;
};

export const examples: CommandModule['examples'] = [
  ['shoal version', 'show the versions of this program, the agent and every host'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.action(() =>
    act(async (context) => {
      const agent = await askAgent(context);
      const hosts = await hostVersions(context, agent);
      if (context.json) {
        const data = { ...OWN_VERSION, agent: agent instanceof CommandError ? null : agent, hosts };
        sayJson(context, { data });
        return;
      }
      context.say(`shoal ${versionText(OWN_VERSION)}`);
      context.say(context.style.dim(agentLine(agent)));
      if (hosts) context.say(meshLine(hosts, context));
    }),
  );
};
