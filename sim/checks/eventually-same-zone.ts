import type { ZoneService } from '../../protocol/naming/zone-view.ts';
import type { Host } from '../machine/host.ts';
import { alive } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

export const sameZone: Check = {
  name: 'all hosts have the same DNS zone',
  when: 'eventually',
  source: 'rules P1, P4',
  look: (mesh) => {
    const [first, ...others] = alive(mesh);
    if (!first) return [];
    const isMixed = others.some(
      ({ config }) => (config.network === null) !== (first.config.network === null),
    );
    const wanted = zoneText(first, isMixed);
    return others
      .filter((host) => zoneText(host, isMixed) !== wanted)
      .map((host) => `${host.name} differs from ${first.name}`);
  },
};

const byId = ([a]: [string, ZoneService], [b]: [string, ZoneService]): number => (a < b ? -1 : 1);

/** Fields that only hosts on the overlay network know. Hosts that began with the older version are not on it. */
const FLAT: readonly string[] = ['networks', 'flat', 'lost', 'addresses', 'agentAddress'];

/**
 * The zone as text. `clients` is left out: these are containers without a name, which only their own host
 * knows.
 */
function zoneText(host: Host, isMixed: boolean): string {
  const zone = host.agent?.process.zone;
  const whole = [[...(zone?.services ?? [])].sort(byId), zone?.hosts];
  const isLocal = (key: string): boolean => key === 'clients' || (isMixed && FLAT.includes(key));
  return JSON.stringify(whole, (key, value) => (isLocal(key) ? undefined : value));
}
