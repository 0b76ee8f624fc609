/**
 * Follows the advice of tasks that wait for another writer: after the faults, an operator removes one of the
 * two services.
 */
import { hasVolumes } from '../../protocol/model/volumes/of-slot.ts';
import { alive, command, type Mesh, stateOf } from '../mesh/mesh.ts';
import { STORES } from './deploy-store.ts';

/** The older of two twins stays, and of a renamed database the newest service. */
export function removeRivals(mesh: Mesh): void {
  const [host] = alive(mesh);
  if (!host) return;
  const all = [...stateOf(host).services.values()].filter(hasVolumes);
  const services = all
    .filter(
      ({ id, stack, conflict }) =>
        conflict ||
        (STORES.includes(stack ?? '') &&
          all.some((other) => other.stack === stack && !other.conflict && other.id > id)),
    )
    .map(({ id }) => id);
  if (services.length > 0) command(mesh, host, { command: 'removeServices', services });
}
