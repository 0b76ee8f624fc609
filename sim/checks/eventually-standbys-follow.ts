import { standbyInfoOf, volumesWithStandby } from '../../protocol/auction/standby/info.ts';
import { primaryCopyOf } from '../../protocol/auction/standby/sets.ts';
import { volumesWithStandbyRows } from '../../protocol/auction/standby/write.ts';
import { isSetAsideName } from '../../protocol/base/formats/standby.ts';
import { isCopySuperseded, volumeHome } from '../../protocol/model/volumes/home.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/**
 * Live standby hosts have current copies from live primaries. Former data is set aside, and records tell of
 * each such volume.
 */
export const standbysFollow: Check = {
  name: 'standbys are current, and former data is set aside',
  when: 'eventually',
  source: 'rules F2, F3, F5',
  look: (mesh) => alive(mesh).flatMap((host) => [...behindOn(mesh, host), ...formerOn(host)]),
};

function behindOn(mesh: Mesh, host: Host): string[] {
  const state = stateOf(host);
  const own = volumesWithStandby(state).filter(
    (volume) => primaryCopyOf(state, volume)?.host === host.id && host.engine.volumes.has(volume),
  );
  return own.flatMap((volume) => {
    const { copies = [], why } = standbyInfoOf(state, volume) ?? {};
    return copies
      .filter(
        ({ hostId, stage }) =>
          (stage === 'first' || stage === 'behind') && alive(mesh).some(({ id }) => id === hostId),
      )
      .map((copy) => `the standby of ${volume} on ${copy.host} is ${copy.stage}: ${why}`);
  });
}

function formerOn(host: Host): string[] {
  const state = stateOf(host);
  const waiting = volumesWithStandbyRows(state).filter(
    (volume) =>
      isCopySuperseded(state, volume, host.id) &&
      (primaryCopyOf(state, volume) ?? volumeHome(state, volume) === null),
  );
  // A lost store may take the only row about a volume along.
  const hidden = [...host.engine.volumes.keys()].filter(
    (volume) => isSetAsideName(volume) && volumeHome(state, volume) === null && state.meta.epoch <= 1,
  );
  return [
    ...waiting.map((volume) => `${host.name} has not set ${volume} aside`),
    ...hidden.map((volume) => `no record tells of ${volume} on ${host.name}`),
  ];
}
