/**
 * Freezes a volume while its files are copied, by pausing or stopping the processes that use it (rule D21).
 */
import { spawn } from 'node:child_process';
import type { ContainerPlan, ObservedContainer } from '../../../../protocol/base/engine.ts';
import {
  DEFAULT_STOP_GRACE_MS,
  type FreezeMethod,
  StartBlocked,
  VolumeAlreadyFrozen,
  type VolumeFreeze,
  VolumeInUse,
} from '../contract.ts';
import { signalProcessGroup } from './group.ts';
import { endProcess, type ProcessTable } from './host.ts';
import type { SupervisedProcess } from './supervise.ts';
import { ensureVolumeFolder, mountEnvVariables, processVolumePath } from './volumes.ts';

export interface ProcessFreezer {
  freeze(volume: string, means?: FreezeMethod): Promise<VolumeFreeze>;
  /** marks a process that was stopped for a copy */
  mark(container: ObservedContainer): ObservedContainer;
  /** throws VolumeInUse if a process uses the volume */
  refuseUsed(volume: string): void;
  /** throws if a volume of the plan is being copied */
  refuse(plan: ContainerPlan): void;
  /** resumes all paused processes */
  close(): void;
}

/** True if the path is in the folder. A process may use only a subpath of the volume. */
const isIn = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);

export function createProcessFreezer(host: ProcessTable): ProcessFreezer {
  const held = new Map<string, () => void>();
  const halted = new Set<string>();

  const usersOf = (folder: string): SupervisedProcess[] =>
    [...host.containers.values()].filter(
      ({ stored, observed }) =>
        observed().state === 'running' &&
        Object.entries(stored.env).some(([name, value]) => name.startsWith('MOUNT_') && isIn(value, folder)),
    );

  async function freeze(volume: string, means: FreezeMethod = 'pause'): Promise<VolumeFreeze> {
    const folder = ensureVolumeFolder(host.root, volume);
    if (held.has(folder)) throw new VolumeAlreadyFrozen(volume);
    const users = usersOf(folder);
    const paused = means === 'pause' ? users : [];
    const resumes = paused.map(pause);
    const release = (): void => {
      for (const resume of resumes.splice(0)) resume();
      if (held.get(folder) === release) held.delete(folder);
    };
    held.set(folder, release);
    const check = async (): Promise<void> => {
      const now = usersOf(folder);
      if (now.length !== resumes.length || now.some((user) => !paused.includes(user)))
        throw new Error(`a task that uses ${volume} was changed in the meantime: try again`);
    };
    try {
      if (means === 'stop') await Promise.all(users.map(stop));
    } catch (error) {
      release();
      throw error;
    }
    return { check, commit: check, release: async () => release() };
  }

  function stop(user: SupervisedProcess): Promise<void> {
    halted.add(user.stored.instance);
    return endProcess(user, user.stored.stopGraceMs ?? DEFAULT_STOP_GRACE_MS);
  }

  return {
    freeze,
    mark: (container) =>
      container.state === 'exited' && halted.has(container.id) ? { ...container, isHalted: true } : container,
    refuseUsed(volume) {
      const [user] = usersOf(processVolumePath(host.root, volume));
      if (user) throw new VolumeInUse(`volume ${volume} is in use by ${user.stored.name}`);
    },
    refuse(plan) {
      const folders = mountEnvVariables(host.root, plan).map((text) => text.slice(text.indexOf('=') + 1));
      const found = folders.find((folder) => [...held.keys()].some((copied) => isIn(folder, copied)));
      if (found !== undefined) throw new StartBlocked(`waiting until the volume in ${found} is copied`);
    },
    close() {
      for (const release of held.values()) release();
    },
  };
}

/**
 * Pauses a process, and returns the function that resumes it. A shell resumes the process if its pipe closes,
 * as when the agent dies.
 */
function pause(user: SupervisedProcess): () => void {
  const script = `read -r line || kill -s CONT -- -${user.stored.pid}`;
  const watchdog = spawn('sh', ['-c', script], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
  for (const source of [watchdog, watchdog.stdin]) source.on('error', () => undefined);
  signalContainer(user, 'SIGSTOP');
  return () => {
    resumeProcess(user);
    watchdog.stdin.end('\n');
  };
}

/**
 * Resumes a process that this or an earlier agent had paused for a copy. SIGCONT does not affect a running
 * process.
 */
export const resumeProcess = (container: SupervisedProcess): void => signalContainer(container, 'SIGCONT');

export function signalContainer({ stored, observed }: SupervisedProcess, signal: NodeJS.Signals): void {
  if (stored.pid !== undefined && observed().state === 'running') signalProcessGroup(stored.pid, signal);
}
