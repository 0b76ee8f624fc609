import { hasSites } from '../../protocol/membership/verdict/sites.ts';
import type { ZoneService } from '../../protocol/network/dns/zone-view.ts';
import { isMeshEncryptionOn } from '../../protocol/network/overlay/encrypted.ts';
import type { Host } from '../machine/host.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

export const sameZone: Check = {
  name: 'all hosts have the same DNS zone',
  when: 'eventually',
  source: 'rules P1, P4',
  look: (mesh) => {
    const [first, ...others] = alive(mesh);
    if (!first) return [];
    const wanted = zoneText(first);
    return others
      .filter((host) => zoneText(host) !== wanted)
      .map((host) => `${host.name} differs from ${first.name}`);
  },
};

/** These fields depend on where a host looks from (rules N25, N26). */
const BY_SITE = ['isFar', 'overlayOnly', 'hostAddress', 'address'];

const byId = ([a]: [string, ZoneService], [b]: [string, ZoneService]): number => (a < b ? -1 : 1);

/**
 * The zone as text. `clients` is left out: these are containers without a name, which only their own host
 * knows.
 */
function zoneText(host: Host): string {
  const zone = host.agent?.process.zone;
  const whole = [[...(zone?.services ?? [])].sort(byId), zone?.hosts];
  const ignored = ['clients', ...(hasSites(stateOf(host)) ? BY_SITE : [])];
  if (isMeshEncryptionOn(stateOf(host))) ignored.push('overlayOnly');
  return JSON.stringify(whole, (key, value) => (ignored.includes(key) ? undefined : value));
}
