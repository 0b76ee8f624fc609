/** The domains and published ports, above the hosts: what visitors get there, the worst first. */
import { useState } from 'preact/hooks';
import type { MeshState } from '../../../../../protocol/base/contract/state.ts';
import { addressDisplayName, HEALTH_WORDS, sortByWorstHealth } from '../../../../../protocol/base/words/address-health.ts';
import { Button, links, State } from '../../parts/index.ts';
import { HEALTH_TONES } from '../../parts/tones.ts';

/** On a phone the hosts must still be in the first screen. */
const mostAddresses = (): number => (matchMedia('(max-width: 700px)').matches ? 2 : 8);

export function Addresses({ addresses = [] }: Pick<MeshState, 'addresses'>) {
  const [showsAll, setShowsAll] = useState(false);
  const most = mostAddresses();
  const domainsFirst = addresses.toSorted((a, b) => a.type.localeCompare(b.type));
  const shown = sortByWorstHealth(domainsFirst).slice(0, showsAll ? undefined : most);
  if (addresses.length === 0) return null;
  return (
    <section class="addresses" aria-label="Domains and ports">
      {shown.map((address) => (
        <a key={address.key} href={links.service(address.service)}>
          <strong>{addressDisplayName(address)}</strong>
          <State tone={HEALTH_TONES[address.health]}>{HEALTH_WORDS[address.health]}</State>
          <span class="muted">{address.reason ?? address.service}</span>
        </a>
      ))}
      {addresses.length > most && (
        <Button kind="quiet" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? 'Fewer domains and ports' : `All ${addresses.length} domains and ports`}
        </Button>
      )}
    </section>
  );
}
