import type { Engine, EngineOptions, EngineSetup } from './contract.ts';
import type { DockerTarget } from './docker/connection.ts';
import { type DialEngine, dialDocker, dialWithoutDocker } from './docker/dial.ts';
import { openDocker } from './docker.ts';
import { openNullEngine } from './none.ts';
import type { ContainerOwner } from './owner.ts';
import { openProcessEngine } from './process.ts';
import { ENGINE_TIMING } from './timing.ts';
import { readEngineUrl } from './url.ts';

export type {
  BriefFreeze,
  ContainerUsage,
  Engine,
  EngineLogLine,
  EngineOptions,
  LogReadOptions,
  StoredVolume,
  VolumeFreeze,
} from './contract.ts';
export { VolumeInUse } from './contract.ts';
export type { ExecOptions, ExecOutput, ExecSession, TerminalSize } from './exec.ts';
export type { HostUsage } from './host-usage.ts';
export type { ContainerOwner } from './owner.ts';

/**
 * Opens the engine with this URL: `unix:///path`, `tcp://host:port`, `process:DIR` or `none`. Throws one line
 * for any other URL. An engine that does not answer is no error here; it is reported as `down`.
 */
export function openEngine(url: string, owner: ContainerOwner, options: EngineOptions = {}): Engine {
  const setup: EngineSetup = {
    owner,
    log: options.log ?? (() => undefined),
    timing: { ...ENGINE_TIMING, ...options.timing },
    pausedFile: options.pausedFile,
    foldersFile: options.foldersFile,
    agentSocket: options.agentSocket,
    logins: options.logins,
    watchArrival: options.watchArrival,
  };
  const address = readEngineUrl(url);
  if (address.kind === 'none') return openNullEngine();
  if (address.kind === 'docker') return openDocker(address.target, setup);
  const dir = address.dir || options.processDir;
  if (dir) return openProcessEngine(dir, setup);
  throw new Error(
    '--engine process: needs a folder for its containers, for example process:/var/lib/shoal/containers',
  );
}

/** Connects to the Docker API of the engine with this URL. */
export function engineDialer(url: string): DialEngine {
  const address = readEngineUrl(url);
  return address.kind === 'docker' ? dialDocker(address.target) : dialWithoutDocker;
}

/**
 * Address of a Docker engine on this machine, whose networks belong to this kernel. Null for other engines.
 */
export function localDockerTarget(url: string): DockerTarget | null {
  const address = readEngineUrl(url);
  return address.kind === 'docker' && address.target.socketPath !== undefined ? address.target : null;
}
