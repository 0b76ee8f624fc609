import type { ContainerPlan } from '../../../../protocol/base/engine.ts';
import type { SpecMount } from '../../../../protocol/model/services/options/mounts.ts';
import { type DockerApi, DockerFailed, getField } from './connection.ts';

type HostConfig = Record<string, unknown>;

/** Options that Docker silently ignores before this minor version of its API. */
const NEWER: { isIn(config: HostConfig): boolean; since: number; why: string }[] = [
  {
    isIn: ({ Mounts = [] }) =>
      (Mounts as SpecMount[]).some((mount) => mount.Type === 'volume' && mount.VolumeOptions?.Subpath),
    since: 45,
    why: 'a subpath of a volume needs Docker 26 or newer',
  },
  {
    isIn: ({ Annotations }) => Annotations !== undefined,
    since: 43,
    why: 'annotations need Docker 24 or newer',
  },
];

/** Refuses a container with an option that this engine would leave out. */
export async function assertOptionsSupported(
  connection: DockerApi,
  { options }: ContainerPlan,
  ms: number,
): Promise<void> {
  const used = NEWER.filter(({ isIn }) => isIn(options.HostConfig ?? {}));
  if (used.length === 0) return;
  const minor = await readApiMinorVersion(connection, ms);
  const missing = used.find(({ since }) => minor < since);
  if (missing) throw new DockerFailed(missing.why);
}

/** Returns 44 for API 1.44, and NaN if the engine reports no version. */
async function readApiMinorVersion(connection: DockerApi, ms: number): Promise<number> {
  const answer = await connection.call('report its version', ms, (docker) => docker.version());
  return Number(String(getField(answer, 'ApiVersion')).split('.')[1]);
}
