/** The map: hosts as boxes, tasks as tiles, problems and domains on top. */
import './map.css';
import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { ServiceInfo } from '../../../../../protocol/base/contract/api.ts';
import type { MeshState } from '../../../../../protocol/base/contract/state.ts';
import {
  ADDRESS_HEALTH_WORDS,
  addressDisplayName,
  sortByWorstHealth,
} from '../../../../../protocol/base/words/address-health.ts';
import { mesh } from '../../connection/index.ts';
import {
  Button,
  byName,
  count,
  hueOf,
  links,
  navigate,
  OnDemand,
  replaceAddress,
  type ScreenProps,
  Section,
  ServiceStatus,
  State,
} from '../../parts/index.ts';
import { HEALTH_TONES } from '../../parts/tones.ts';
import { HostBox } from './box.tsx';
import { boxKey, useTileAnimation } from './flight.ts';
import { Headline } from './headline.tsx';
import type { Box } from './layout.ts';
import { boxesOf } from './layout.ts';
import { Risks } from './risks.tsx';
import { losses } from './watch.ts';

/** With more tasks than this, tiles are small squares without a name. */
const MAX_NAMED = 160;

const loadWhatIf = async () => (await import('./whatif.tsx')).WhatIfPanel;
const closeWhatIf = () => replaceAddress(links.map());

export function Screen({ query }: ScreenProps) {
  const asked = query.get('whatif');
  const state = mesh.value!;
  const grid = useRef<HTMLElement>(null);
  const boxes = useMemo(() => boxesOf(state, losses.value), [state, losses.value]);
  const stacks = useMemo(
    () => state.services.length > 0 && <Stacks services={state.services} />,
    [state.services],
  );
  const isDense = state.tasks.length > MAX_NAMED;
  const hasSites = state.hosts.some(({ site }) => site !== undefined);
  const sites = [...Map.groupBy(boxes, ({ host }) => host && (host.site ?? ''))];
  useTileAnimation(grid, boxes);
  useEffect(() => {
    document.title = 'Map · shoal';
  }, []);
  return (
    <div class="page">
      <h1 class="unseen">Map</h1>
      <Headline mesh={state} />
      <Addresses addresses={state.addresses} />
      <section ref={grid} class={isDense ? 'boxes is-dense' : 'boxes'} aria-label="Hosts">
        {sites.map(([site, own]) => {
          const shown = own.map((box) => <HostBox key={boxKey(box)} box={box} isDense={isDense} />);
          return hasSites && site !== null ? (
            <Site key={site} name={site} boxes={own}>
              {shown}
            </Site>
          ) : (
            shown
          );
        })}
      </section>
      {stacks}
      <Risks />
      {asked && <OnDemand key={asked} load={loadWhatIf} props={{ host: asked, onClose: closeWhatIf }} />}
    </div>
  );
}

/** On a phone the hosts must still be in the first screen. */
const mostAddresses = (): number => (matchMedia('(max-width: 700px)').matches ? 2 : 8);

/** The domains and published ports, above the hosts: what visitors get there, the worst first. */
function Addresses({ addresses = [] }: Pick<MeshState, 'addresses'>) {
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
          <State tone={HEALTH_TONES[address.health]}>{ADDRESS_HEALTH_WORDS[address.health]}</State>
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

/** The frame around the hosts of one site on the map. */
function Site({ name, boxes, children }: { name: string; boxes: Box[]; children: ComponentChildren }) {
  const title = name === '' ? 'Without a site' : `Site ${name}`;
  return (
    <section class="site" aria-label={title}>
      <header class="site-head">
        <strong>{title}</strong>
        <span class="site-count muted">{count(boxes.length, 'host')}</span>
        {name !== '' && boxes.some(({ isLost }) => !isLost) && (
          <Button
            kind="quiet"
            icon="fork"
            aria-label={`What if site ${name} is lost`}
            onClick={() => navigate(links.map({ whatif: `site:${name}` }))}
          >
            What if
          </Button>
        )}
      </header>
      <div class="boxes">{children}</div>
    </section>
  );
}

/** The stacks and their services, below the hosts. They are also the key to the colours of the tiles. */
function Stacks({ services }: { services: ServiceInfo[] }) {
  const stacks = [...Map.groupBy(services.toSorted(byName), ({ stack }) => stack ?? '')];
  return (
    <Section title="Stacks" bare>
      <div class="stacks">
        {stacks.map(([stack, members]) => (
          <div key={stack} class={`stack-card ${hueOf(stack)}`}>
            <header>
              <h3>{stack ? <a href={links.stack(stack)}>{stack}</a> : 'Without a stack'}</h3>
              <span class="muted">{count(members.length, 'service')}</span>
            </header>
            <ul>
              {members.map((service) => (
                <li key={service.id}>
                  <a href={links.service(service.name)}>
                    <span>{service.name}</span>
                    <ServiceStatus service={service} />
                  </a>
                </li>
              ))}
            </ul>
          </div>
        ))}
      </div>
    </Section>
  );
}
