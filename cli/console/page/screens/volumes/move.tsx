/** Asks before a volume moves. */

import { useState } from 'preact/hooks';
import type { VolumeInfo } from '../../../../../protocol/base/contract/volume-info.ts';
import { mesh } from '../../connection/index.ts';
import { beginOperation } from '../../connection/operation.ts';
import { ConfirmPlanned, Field, listed, Notice } from '../../parts/index.ts';
import { BandwidthField, limitBody, limitFlags } from './bandwidth.tsx';

export function MoveDialog({ volume, onClose }: { volume: VolumeInfo; onClose: () => void }) {
  const { name, host, hostId, usedBy } = volume;
  const hosts = (mesh.value?.hosts ?? []).filter(
    ({ id, state, availability }) => id !== hostId && state === 'alive' && availability === 'active',
  );
  const [to, setTo] = useState(hosts[0]?.name ?? '');
  const [limit, setLimit] = useState(0);
  const isReady = hosts.some((one) => one.name === to);
  return (
    <ConfirmPlanned
      route="POST /volumes/:volume/move/plan"
      input={isReady ? { params: { volume: name }, body: { to } } : null}
      title={`Move ${name}`}
      verb="Move the volume"
      command={['shoal', 'volume', 'move', name, '--to', to || 'HOST', ...limitFlags(limit)]}
      run={() =>
        beginOperation('POST /volumes/:volume/move', {
          params: { volume: name },
          body: { to, ...limitBody(limit) },
        })
      }
      onClose={onClose}
    >
      {hosts.length === 0 ? (
        <Notice tone="warn">No other host is alive and active. Add or activate a host first.</Notice>
      ) : (
        <Field label={`From ${host} to`}>
          <select value={to} onChange={({ currentTarget }) => setTo(currentTarget.value)}>
            {hosts.map((one) => (
              <option key={one.id}>{one.name}</option>
            ))}
          </select>
        </Field>
      )}
      {hosts.length > 0 && <BandwidthField limit={limit} onChange={setLimit} />}
      {usedBy.length > 0 && (
        <p>
          The files are copied while the tasks of {listed(usedBy)} run. They stop only for the last changes.
        </p>
      )}
    </ConfirmPlanned>
  );
}
