/** The buttons that drain, pause and activate a host, each with its confirmation. */
import { useState } from 'preact/hooks';
import type { HostInfo } from '../../../../../protocol/base/contract/api.ts';
import { volumesMovedByDrain } from '../../../../../protocol/base/words/moves.ts';
import { call, mesh } from '../../connection/index.ts';
import { Button, Confirm, listed } from '../../parts/index.ts';
import { WhatIfResult } from '../map/whatif.tsx';
import { BandwidthField, limitFlags } from '../volumes/bandwidth.tsx';
import { drain, forgetDrain, isDraining } from './drain.tsx';

interface Asked {
  host: HostInfo;
  onClose: () => void;
}

export function HostActions({ host }: { host: HostInfo }) {
  const [asked, setAsked] = useState<HostInfo['availability'] | null>(null);
  const onClose = () => setAsked(null);
  const button = (to: HostInfo['availability'], label: string) => (
    <Button
      changes
      kind={to === 'active' ? 'primary' : undefined}
      disabled={isDraining(host.name)}
      onClick={() => setAsked(to)}
    >
      {label}
    </Button>
  );
  return (
    <>
      {host.availability === 'active' ? button('pause', 'Pause') : button('active', 'Activate')}
      {(host.availability !== 'drain' || host.tasks > 0) && button('drain', 'Drain')}
      {asked === 'drain' && <ConfirmDrain host={host} onClose={onClose} />}
      {asked && asked !== 'drain' && <ConfirmAvailability host={host} to={asked} onClose={onClose} />}
    </>
  );
}

function ConfirmAvailability({ host: { name }, to, onClose }: Asked & { to: 'active' | 'pause' }) {
  const verb = to === 'pause' ? 'Pause' : 'Activate';
  const run = async () => {
    await call('POST /hosts/:host/availability', { params: { host: name }, body: { availability: to } });
    forgetDrain(name);
  };
  return (
    <Confirm
      title={`${verb} ${name}?`}
      verb={verb}
      command={['shoal', 'host', verb.toLowerCase(), name]}
      run={run}
      onClose={onClose}
    >
      <p>
        {to === 'pause'
          ? `${name} keeps its tasks and accepts no new ones, until you activate it.`
          : `${name} accepts new tasks again. Tasks that run on other hosts stay there.`}
      </p>
    </Confirm>
  );
}

function ConfirmDrain({ host: { id, name }, onClose }: Asked) {
  const [withData, setWithData] = useState(false);
  const [chosen, setChosen] = useState(0);
  const limit = withData ? chosen : 0;
  const volumes = volumesMovedByDrain(mesh.value!.volumes, id);
  return (
    <Confirm
      title={`Drain ${name}?`}
      verb="Drain"
      isDanger
      isWide
      command={['shoal', 'host', 'drain', name, ...(withData ? ['--with-data'] : []), ...limitFlags(limit)]}
      run={(query) => drain(name, withData, limit, query)}
      onClose={onClose}
    >
      <p>The tasks of {name} move to other hosts, and it accepts no new ones until you activate it.</p>
      {volumes.length > 0 && (
        <label class="field">
          <span class="row">
            <input
              type="checkbox"
              checked={withData}
              onChange={(event) => setWithData(event.currentTarget.checked)}
            />
            Move the data too: {listed(volumes.map((volume) => volume.name))}
          </span>
          <small>
            {withData
              ? 'The files are copied while their tasks run. The tasks stop only for the last changes.'
              : `Otherwise the data stays on ${name}.`}
          </small>
        </label>
      )}
      {withData && <BandwidthField limit={limit} onChange={setChosen} />}
      {!withData && <WhatIfResult drain={[name]} />}
    </Confirm>
  );
}
