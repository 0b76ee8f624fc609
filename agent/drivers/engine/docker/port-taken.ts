import type { ContainerPlan, PortPlan } from '../../../../protocol/base/engine.ts';
import { OWN_AGENT_TEXT, portHolderText } from '../../../base/system/port-holder.ts';
import { type DockerApi, DockerFailed } from './connection.ts';
import { stillRunning } from './listed.ts';

interface Listed {
  Id: string;
  State: string;
  Names: string[];
  Ports: { PublicPort?: number }[];
}

/**
 * Timeout for looking up the container that uses a port. Kept short, so that the next start attempt is not
 * delayed.
 */
const ASK_MS = 2_000;

/**
 * Explains a start that failed because a port is in use. Docker hides the port number in a long line; this
 * message names the port first, then the container or program that uses it.
 */
export async function explainPortTaken(
  connection: DockerApi,
  err: unknown,
  plan: ContainerPlan,
): Promise<unknown> {
  if (!(err instanceof DockerFailed)) return err;
  if (!/port is already allocated|address already in use/i.test(err.message)) return err;
  const number = err.message.match(/:(\d+)(?::? (?:failed|bind)|\b)/)?.[1];
  const wanted = plan.ports.find(({ published }) => String(published) === number);
  if (!wanted) return new DockerFailed(`a published port is taken on this host (${err.message})`, err.status);
  const { published, protocol } = wanted;
  const holder = (await findPortPublisher(connection, wanted)) ?? (await portHolderText(protocol, published));
  const advice =
    holder.startsWith(OWN_AGENT_TEXT) && published === 53
      ? `, for service names: leave out \`mode: host\`, or name one address, as in "192.0.2.1:53:53/${protocol}"`
      : '';
  return new DockerFailed(`port ${published}/${protocol} is taken by ${holder}${advice}`, err.status);
}

/**
 * Name of the container that publishes the port. Containers on the host's own network are not found: they
 * count as programs of this machine.
 */
export async function findPortPublisher(
  connection: DockerApi,
  { published, protocol }: Pick<PortPlan, 'published' | 'protocol'>,
): Promise<string | null> {
  const filters = JSON.stringify({ publish: [`${published}/${protocol}`], status: ['running'] });
  const found = await connection
    .call<Listed[]>('list containers', ASK_MS, (docker) => docker.listContainers({ filters }))
    .catch(() => []);
  const publishers = found.filter(({ Ports }) => Ports.some(({ PublicPort }) => PublicPort === published));
  const [holder] = await stillRunning(connection, publishers, ASK_MS);
  const name = holder?.Names[0]?.slice(1);
  return name === undefined ? null : `container ${name}`;
}
