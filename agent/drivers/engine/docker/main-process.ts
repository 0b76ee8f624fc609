/** Finds the main process of a container, through which /proc shows its counters and sockets. */
import type { DockerApi } from './connection.ts';

/** The fields that are read from Docker's description of a container. */
export interface InspectedProcess {
  State: { Pid?: number; StartedAt?: string };
  HostConfig: { NetworkMode?: string; Runtime?: string };
}

export interface MainProcess {
  /** 0 if the container does not run */
  pid: number;
  startedMs: number;
  /** false on the network of the host or of another container, whose traffic is not this container's alone */
  hasOwnNetwork: boolean;
  hasOwnKernel?: boolean;
}

export const mainProcessOf = ({ State, HostConfig }: InspectedProcess): MainProcess => ({
  pid: State.Pid ?? 0,
  startedMs: Date.parse(State.StartedAt ?? '') || 0,
  hasOwnNetwork: !/^(host$|container:)/.test(HostConfig.NetworkMode ?? ''),
  hasOwnKernel: /runsc|gvisor|kata/.test(HostConfig.Runtime ?? ''),
});

export const inspectMainProcess = async (
  connection: DockerApi,
  id: string,
  ms: number,
): Promise<MainProcess> =>
  mainProcessOf(
    await connection.call(`show container ${id}`, ms, (docker) => docker.getContainer(id).inspect()),
  );
