/**
 * Tries the addresses of services for `shoal doctor`, from the network namespaces of this host's tasks. No
 * service gets a request.
 */
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { DISCARD_PORT } from '../../../protocol/membership/verdict/endpoints.ts';
import type { VirtualIpTest } from '../../../protocol/views/queries/addresses.ts';
import { semaphore } from '../../base/semaphore.ts';
import { errorText } from '../../base/system/error-text.ts';
import { execTool } from '../../base/system/tools.ts';
import type { DockerApi } from '../engine/docker/connection.ts';

const ANSWER_MS = 3_500;
const CALL_MS = 3_000;
/** Each namespace takes a process of Node. */
const AT_ONCE = 4;

/**
 * Prints each address that answers. A refusal is an answer of the task, since our firewall refuses nothing at
 * this port.
 */
const SCRIPT = `
for (const address of process.argv.slice(1)) {
  const socket = require('node:net').connect(${DISCARD_PORT}, address).setTimeout(${ANSWER_MS}, () => socket.destroy());
  socket.on('connect', () => console.log(address) || socket.destroy());
  socket.on('error', ({ code }) => code === 'ECONNREFUSED' && console.log(address));
}`;

/** Returns one line for each fault. */
export async function checkServiceAddresses(
  docker: DockerApi,
  targets: readonly VirtualIpTest[],
): Promise<string[]> {
  const places = semaphore(AT_ONCE, ANSWER_MS);
  const tries = [...Map.groupBy(targets, ({ container }) => container)].map(([container, own]) =>
    places.run(() => tryFrom(docker, container, own)),
  );
  return (await Promise.all(tries)).flat();
}

async function tryFrom(docker: DockerApi, container: string, targets: VirtualIpTest[]): Promise<string[]> {
  const addresses = new Set(targets.flatMap(({ address, tasks }) => [address, ...tasks]));
  try {
    const { NetworkSettings } = await docker.call<Inspected>('show a container', CALL_MS, (docker) =>
      docker.getContainer(container).inspect(),
    );
    // The container has ended meanwhile.
    if (NetworkSettings.SandboxKey === '') return [];
    const command = [`--net=${NetworkSettings.SandboxKey}`, process.execPath, '-e', SCRIPT, ...addresses];
    const answered = (await execTool('nsenter', command)).split('\n');
    // If no task answers at its own address either, one of the containers has a firewall of its own.
    return targets
      .filter(
        ({ address, tasks }) => !answered.includes(address) && tasks.some((task) => answered.includes(task)),
      )
      .map(
        ({ service, address, client }) =>
          `${client} can reach the tasks of ${service}, but not through its virtual IP ${address}: see \`shoal host logs HOST\` and \`${shoalCommand('dns', address)}\``,
      );
  } catch (error) {
    // An agent in a container cannot enter the namespaces of other containers.
    return errorText(error).includes('cannot open')
      ? []
      : [`the virtual IPs of services were not checked: ${errorText(error)}`];
  }
}

interface Inspected {
  NetworkSettings: { SandboxKey: string };
}
