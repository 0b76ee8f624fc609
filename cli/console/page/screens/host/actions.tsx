/** The buttons that drain, pause and activate a host, each with its confirmation. */

import { useState } from 'preact/hooks';
import type { HostInfo } from '../../../../../protocol/base/contract/api.ts';
import { volumesMovedByDrain } from '../../../../../protocol/base/words/moves.ts';
import { call, mesh } from '../../connection/index.ts';
import { beginOperation } from '../../connection/operation.ts';
import { Button, ConfirmPlanned, listed } from '../../parts/index.ts';
import { isRunningOn, OperationNotice, useOperations } from '../../parts/operations.tsx';
import { WhatIfResult } from '../map/whatif.tsx';
import { BandwidthField, limitBody, limitFlags } from '../volumes/bandwidth.tsx';

interface Asked {
  host: HostInfo;
  onClose: () => void;
}

export function HostActions({ host }: { host: HostInfo }) {
  const [asked, setAsked] = useState<HostInfo['availability'] | null>(null);
  const isDraining = isRunningOn(useOperations('drain'), host.name);
  const onClose = () => setAsked(null);
  const button = (to: HostInfo['availability'], label: string) => (
    <Button
      changes
      kind={to === 'active' ? 'primary' : undefined}
      disabled={isDraining}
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
  const input = { params: { host: name }, body: { availability: to } };
  const run = async () => {
    await call('POST /hosts/:host/availability', input);
  };
  return (
    <ConfirmPlanned
      route="POST /hosts/:host/availability/plan"
      input={input}
      title={`${verb} ${name}?`}
      verb={verb}
      command={['shoal', 'host', verb.toLowerCase(), name]}
      run={run}
      onClose={onClose}
    >
      <p>
        {to === 'pause'
          ? `${name} keeps its tasks and accepts no new ones, until you activate it.`
          : `${name} accepts new tasks again.`}
      </p>
    </ConfirmPlanned>
  );
}

function ConfirmDrain({ host: { id, name }, onClose }: Asked) {
  const [withData, setWithData] = useState(false);
  const [chosen, setChosen] = useState(0);
  const limit = withData ? chosen : 0;
  const volumes = volumesMovedByDrain(mesh.value!.volumes, id);
  return (
    <ConfirmPlanned
      route="POST /hosts/:host/drain/plan"
      input={withData ? { params: { host: name } } : null}
      hasOwnPlan={!withData}
      title={`Drain ${name}?`}
      verb="Drain"
      isDanger
      isWide
      command={['shoal', 'host', 'drain', name, ...(withData ? ['--with-data'] : []), ...limitFlags(limit)]}
      run={(query) =>
        beginOperation('POST /hosts/:host/drain', {
          params: { host: name },
          query,
          body: { withData, ...limitBody(limit) },
        })
      }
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
    </ConfirmPlanned>
  );
}

/** A drain that has succeeded is shown only while the host is drained and empty. */
export function DrainProgress({ host: { name, availability, tasks } }: { host: HostInfo }) {
  const drain = useOperations('drain').find(({ about }) => about.name === name);
  if (!drain || (drain.state === 'done' && (availability !== 'drain' || tasks > 0))) return null;
  return <OperationNotice key={drain.id} operation={drain} describe={() => [`${name} has no tasks left`]} />;
}
