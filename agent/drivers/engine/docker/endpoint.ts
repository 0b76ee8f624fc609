/** Finds the address at which this host reaches a container (rule A13). */
import type { ContainerInspectInfo } from 'dockerode';
import type { Engine } from '../contract.ts';
import type { DockerApi, DockerTarget } from './connection.ts';
import type { DockerObserver } from './observe.ts';

export function containerEndpointFinder(
  target: DockerTarget,
  connection: DockerApi,
  observer: DockerObserver,
  callMs: number,
): Engine['endpoint'] {
  const inspect = (id: string) =>
    connection.call<ContainerInspectInfo>('inspect the container', callMs, (docker) =>
      docker.getContainer(id).inspect(),
    );

  async function addressOf(name: string): Promise<string> {
    const { id, state, address } = await observer.ours(name);
    if (state !== 'running') throw new Error(`container ${name} is not running`);
    if (address) return address;
    const mode = (await inspect(id)).HostConfig.NetworkMode ?? '';
    const joined = /^container:(.+)/.exec(mode)?.[1];
    if (joined) return addressOf((await inspect(joined)).Name.slice(1));
    const advice = mode === 'host' ? "reach the host's port with `ssh -L`" : 'use `shoal exec`';
    throw new Error(`the container has no address of its own on the network ${mode}: ${advice}`);
  }

  return async (name, port) => {
    // The same address may belong to something else on the agent's machine.
    if (target.socketPath === undefined)
      throw new Error("its agent uses Docker over TCP, and can't reach the container: use `shoal exec`");
    return { host: await addressOf(name), port };
  };
}
