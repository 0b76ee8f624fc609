/** Says who is affected when a reload of the firewall has deleted Docker's iptables chains. */

import { shortList } from '../../../../protocol/base/text/few-of.ts';
import { IPTABLES_CHAIN_ERROR } from '../../../../protocol/base/words/docker-chains.ts';
import { type DockerApi, DockerFailed, getField } from './connection.ts';
import { stillRunning } from './listed.ts';

/** Timeout for each question to Docker. Kept short, so that the next start attempt is not delayed. */
const ASK_MS = 2_000;

const GONE = "Docker's own firewall chains are gone";
/**
 * Matches the networks that work without Docker's chains: `host`, `none`, and the overlay network, whose
 * rules the agent maintains.
 */
const WITHOUT_CHAINS = /^(?:shoal(?:-[\d.]+)?|host|none)$/;

/**
 * Names the containers of Docker's list that need its chains: those on its own bridges, and those whose ports
 * it publishes.
 */
export function containersNeedingChains(listed: unknown): string[] {
  const needsChains = (container: unknown): boolean =>
    Object.keys(Object(getField(getField(container, 'NetworkSettings'), 'Networks'))).some(
      (name) => !WITHOUT_CHAINS.test(name),
    ) || [getField(container, 'Ports')].flat().some((port) => getField(port, 'PublicPort'));
  return [listed]
    .flat()
    .filter(needsChains)
    .map((one) => String([getField(one, 'Names')].flat()[0]).slice(1))
    .sort();
}

async function remedyOf(connection: DockerApi): Promise<string> {
  const info = await connection
    .call('return its system info', ASK_MS, (docker) => docker.info())
    .catch(() => null);
  const cost = getField(info, 'LiveRestoreEnabled')
    ? 'containers keep running during the restart'
    : "this restarts all of the host's containers";
  return `\`systemctl restart docker\` recreates the chains (${cost})`;
}

/** Returns the message that Docker cannot publish ports or create networks, with the remedy. */
export const lostChainsError = async (connection: DockerApi): Promise<string> =>
  `${GONE}, so it cannot publish ports or create networks: ${await remedyOf(connection)}`;

/**
 * Says what is broken now. `isDropping`: Docker's policy to drop forwarded packets has outlasted its chains.
 */
export async function describeLostChains(connection: DockerApi, isDropping: boolean): Promise<string> {
  if (isDropping)
    return `${GONE}; its policy still drops forwarded packets, so any container here may be unable to make or receive connections: ${await remedyOf(connection)}`;
  const affected = await connection
    .call<{ Id: string; State: string }[]>('list containers', ASK_MS, (docker) => docker.listContainers())
    .then((listed) => stillRunning(connection, listed, ASK_MS))
    .then(containersNeedingChains, () => null);
  const harm =
    affected?.length === 0
      ? 'no running container needs them, so the restart can wait until Docker has to create a network or publish a port itself'
      : `${affected ? shortList(affected) : 'containers outside the overlay network'} may not reach other machines or be reachable on the ports that Docker publishes (the overlay network and its ports are not affected)`;
  return `${GONE}; ${harm}: ${await remedyOf(connection)}`;
}

/**
 * Explains a start or a new network that failed because the chains are gone. Docker itself prints a whole
 * command and no advice.
 */
export async function explainLostChains(connection: DockerApi, err: unknown): Promise<unknown> {
  const said = err instanceof DockerFailed && IPTABLES_CHAIN_ERROR.exec(err.message)?.[0];
  if (!said) return err;
  return new DockerFailed(`${await lostChainsError(connection)}: ${said}`, err.status);
}
