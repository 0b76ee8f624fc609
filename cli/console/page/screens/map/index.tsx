/** The map: hosts as boxes, tasks as tiles, problems and domains on top. */
import { Addresses } from './addresses.tsx';
import './map.css';
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { mesh } from '../../connection/index.ts';
import { links, OnDemand, replaceAddress, type ScreenProps } from '../../parts/index.ts';
import { HostBox } from './box.tsx';
import { boxKey, useTileAnimation } from './flight.ts';
import { Headline } from './headline.tsx';
import { boxesOf } from './layout.ts';
import { Risks } from './risks.tsx';
import { Site } from './site.tsx';
import { Stacks } from './stacks.tsx';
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
