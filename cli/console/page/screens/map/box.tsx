/** The box of a host on the map. */

import { useState } from 'preact/hooks';
import { describeReachability } from '../../../../../protocol/base/words/sites.ts';
import { link, powerOn, pullPlug } from '../../connection/index.ts';
import {
  Button,
  count,
  HostStatus,
  Icon,
  links,
  messageOf,
  Notice,
  navigate,
  State,
} from '../../parts/index.ts';
import { LastHeard, LoadBars } from '../host/load.tsx';
import { boxKey } from './flight.ts';
import type { Box } from './layout.ts';
import { Tiles } from './tiles.tsx';

export function HostBox({ box, isDense }: { box: Box; isDense: boolean }) {
  const { host, tiles, isLost } = box;
  const isSilent = host !== null && host.state !== 'alive';
  const content = <Tiles tiles={tiles} isSilent={isSilent} isDense={isDense} />;
  if (!host)
    return (
      <article class="box is-open" data-box={boxKey(box)} aria-label="Without a host">
        <header>
          <h2>Without a host</h2>
          <State tone="warn">{count(tiles.length, 'task')}</State>
        </header>
        {content}
      </article>
    );
  return (
    <article class={isLost ? 'box is-lost' : 'box'} data-box={boxKey(box)} aria-label={host.name}>
      <header>
        <Icon name="host" />
        <h2>
          <a href={links.host(host.name)}>{host.name}</a>
        </h2>
        <HostStatus host={host} />
      </header>
      <div class="box-load">{isSilent ? <LastHeard host={host} /> : <LoadBars host={host} isBrief />}</div>
      {tiles.length > 0 ? content : <p class="tiles-none">No tasks</p>}
      <footer>
        <span>
          {host.address}
          {host.encryption?.traffic === 'encrypted' && ' · encrypted'}
          {describeReachability(host) && ` · reached ${describeReachability(host)}`}
        </span>
        {!isLost && (
          <Button
            kind="quiet"
            icon="fork"
            aria-label={`What if ${host.name} is lost`}
            onClick={() => navigate(links.map({ whatif: host.name }))}
          >
            What if
          </Button>
        )}
        <Plug name={host.name} />
      </footer>
    </article>
  );
}

/**
 * The power button, which only the hosts of `npm start` have. They exist to be killed, so it needs no
 * confirmation.
 */
function Plug({ name }: { name: string }) {
  const [error, setError] = useState('');
  const [isBusy, setBusy] = useState(false);
  const isOn = link.value.plugs?.[name];
  if (isOn === undefined || link.value.isReadOnly) return null;
  const label = isOn ? 'Pull the plug' : 'Power on';
  const press = async () => {
    setBusy(true);
    setError('');
    await (isOn ? pullPlug : powerOn)(name).catch((failure) => setError(messageOf(failure)));
    setBusy(false);
  };
  return (
    <>
      <Button
        kind="quiet"
        icon={isOn ? 'plug' : 'power'}
        aria-label={`${label}: ${name}`}
        disabled={isBusy}
        onClick={press}
      >
        {label}
      </Button>
      {error && <Notice tone="bad">{error}</Notice>}
    </>
  );
}
