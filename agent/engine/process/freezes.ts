/** Freezes a volume while its files are copied, by stopping the processes that use it. */
import type { ContainerPlan } from '../../../protocol/engine.ts';
import { type VolumeFreeze, VolumeInUse } from '../contract.ts';
import { signalGroup } from './group.ts';
import type { ProcessHost } from './host.ts';
import type { Supervised } from './supervise.ts';
import { folderOf, mountVariables, volumeFolder } from './volumes.ts';

export interface Freezes {
  freeze(volume: string): Promise<VolumeFreeze>;
  /** throws VolumeInUse if a process uses the volume */
  refuseUsed(volume: string): void;
  /** throws if a volume of the plan is being copied */
  refuse(plan: ContainerPlan): void;
  /** resumes all stopped processes */
  close(): void;
}

/** True if the path is in the folder. A process may use only a subpath of the volume. */
const isIn = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);

export function processFreezes(host: ProcessHost): Freezes {
  const held = new Map<string, () => void>();

  const usersOf = (folder: string): Supervised[] =>
    [...host.containers.values()].filter(
      ({ stored, observed }) =>
        observed().state === 'running' &&
        Object.entries(stored.env).some(([name, value]) => name.startsWith('MOUNT_') && isIn(value, folder)),
    );

  async function freeze(volume: string): Promise<VolumeFreeze> {
    const folder = volumeFolder(host.root, volume);
    if (held.has(folder)) throw new Error(`volume ${volume} is being copied already`);
    const users = usersOf(folder);
    const release = (): void => {
      for (const user of users.splice(0)) signalAll(user, 'SIGCONT');
      if (held.get(folder) === release) held.delete(folder);
    };
    held.set(folder, release);
    for (const user of users) signalAll(user, 'SIGSTOP');
    const check = async (): Promise<void> => {
      const now = usersOf(folder);
      if (now.length !== users.length || now.some((user) => !users.includes(user)))
        throw new Error(`a task with ${volume} was changed meanwhile: try again`);
    };
    return {
      check,
      release: async () => release(),
      async end() {
        for (const user of users) signalAll(user, 'SIGKILL');
        await Promise.all(users.map(({ ended }) => ended));
      },
    };
  }

  return {
    freeze,
    refuseUsed(volume) {
      const [user] = usersOf(folderOf(host.root, volume));
      if (user) throw new VolumeInUse(`volume ${volume} is in use by ${user.stored.name}`);
    },
    refuse(plan) {
      const folders = mountVariables(host.root, plan).map((text) => text.slice(text.indexOf('=') + 1));
      const found = folders.find((folder) => [...held.keys()].some((copied) => isIn(folder, copied)));
      if (found !== undefined) throw new Error(`the volume in ${found} is being copied`);
    },
    close() {
      for (const release of held.values()) release();
    },
  };
}

/** Resumes a process that an earlier agent had stopped for a copy. SIGCONT does not affect a running process. */
export const resumeProcess = (container: Supervised): void => signalAll(container, 'SIGCONT');

function signalAll({ stored, observed }: Supervised, signal: NodeJS.Signals): void {
  if (stored.pid !== undefined && observed().state === 'running') signalGroup(stored.pid, signal);
}
