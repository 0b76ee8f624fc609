/**
 * Keeps the settings that a client is too old to know. Such a client drops them when it sends a specification
 * back, so `docker service scale` of 20.10 would take `no-new-privileges` away.
 */
import type { ContainerTemplate } from '../../base/contract/spec.ts';
import { isPlainObject } from '../../model/services/parts.ts';

/** Keys of ContainerSpec, with the minor version of the API that brought them. */
const SINCE: Record<string, number> = {
  Init: 37,
  Sysctls: 40,
  CapabilityAdd: 41,
  CapabilityDrop: 41,
  Ulimits: 41,
  'Healthcheck.StartInterval': 44,
  'Privileges.NoNewPrivileges': 44,
  'Privileges.Seccomp': 44,
  'Privileges.AppArmor': 44,
  'Mounts.VolumeOptions.Subpath': 45,
  'Mounts.TmpfsOptions.Options': 46,
  OomScoreAdj: 46,
};

export const keepNewerFields = (
  given: ContainerTemplate,
  held: ContainerTemplate,
  api: number,
): ContainerTemplate =>
  Object.entries(SINCE)
    .filter(([, since]) => since > api)
    .reduce((whole, [path]) => carried(whole, held, path.split('.')) as ContainerTemplate, given);

function carried(given: unknown, held: unknown, path: string[]): unknown {
  const [key, ...rest] = path;
  if (key === undefined) return given ?? held;
  if (Array.isArray(given) && Array.isArray(held))
    return given.map((mount) =>
      carried(
        mount,
        held.find((one) => one?.Target === mount.Target),
        path,
      ),
    );
  if (!isPlainObject(given) || !isPlainObject(held)) return given;
  const inner = carried(given[key], held[key], rest);
  return inner === undefined ? given : { ...given, [key]: inner };
}
