/** Adds the mounts of `run -v` to a service, before the rules for the file's own mounts apply. */
import type { ProjectDraft } from '../draft.ts';
import { readShortMount } from '../keys/mounts.ts';
import { type Origin, scopeOf } from '../merge/layer.ts';
import type { Selection } from './selection.ts';

const FLAG = { file: '--volume', line: 0, column: 0 };

/**
 * As in Compose, a relative path begins in the caller's folder, and a volume that the file lacks gets no
 * prefix.
 */
export function addMounts(
  project: ProjectDraft,
  { only = [], mounts = [] }: Selection,
  origin: Origin,
): void {
  const draft = project.services.get(only[0] ?? '');
  if (!draft) return;
  const folder = origin.cwd;
  for (const written of mounts) {
    // The shell has replaced the variables already.
    const text = written.split('$').join('$$');
    const mount = readShortMount(
      { kind: 'scalar', at: FLAG, text, quoted: true },
      scopeOf({ ...origin, folder }),
    );
    if (!mount) continue;
    const { type, source, target } = mount;
    draft.volumes = [...(draft.volumes ?? []).filter((one) => one.target !== target), mount];
    if (type === 'volume' && source !== '' && !project.volumes?.has(source))
      project.volumes = new Map(project.volumes).set(source, { folder, name: source });
  }
}
