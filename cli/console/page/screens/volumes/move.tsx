/** Asks before a volume moves, and shows how far its move is. */
import { useState } from 'preact/hooks';
import type { VolumeInfo } from '../../../../../protocol/base/contract/volume-info.ts';
import { saveBeforeDeleteAdvice } from '../../../../../protocol/base/words/volume-info.ts';
import { call, mesh } from '../../connection/index.ts';
import { Button, Confirm, Field, listed, messageOf, Notice, Sentence } from '../../parts/index.ts';
import { BandwidthField, limitFlags } from './bandwidth.tsx';
import { beginMove, forgetMove, type Move, moves } from './moves.ts';
import './volumes.css';

export function MoveDialog({ volume, onClose }: { volume: VolumeInfo; onClose: () => void }) {
  const { name, host, hostId, usedBy, copies, isRemote } = volume;
  const hosts = (mesh.value?.hosts ?? []).filter(
    ({ id, state, availability }) => id !== hostId && state === 'alive' && availability === 'active',
  );
  const [to, setTo] = useState(hosts[0]?.name ?? '');
  const [limit, setLimit] = useState(0);
  const other = copies.find((copy) => copy.host === to);
  const isReady = hosts.some((one) => one.name === to);
  return (
    <Confirm
      title={`Move ${name}`}
      verb="Move the volume"
      command={['shoal', 'volume', 'move', name, '--to', to || 'HOST', ...limitFlags(limit)]}
      run={() => beginMove(name, to, limit)}
      isReady={isReady}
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
          The files are copied while the tasks of {listed(usedBy)} run. <strong>Then the tasks stop</strong>,
          the last changes are copied, and the tasks start on {to || 'the new host'}. Their other volumes move
          with them.
        </p>
      )}
      {!isRemote && (
        <p class="muted">
          The files on {host} are not deleted. They stay as another copy, which no task uses.
        </p>
      )}
      {!isRemote && other && (
        <Notice tone="warn">
          {to} has another copy of {name}.{' '}
          {other.mayHaveOwnWrites ? (
            <Sentence text={`It ${saveBeforeDeleteAdvice(name, to)}.`} />
          ) : (
            'The move replaces its files.'
          )}
        </Notice>
      )}
    </Confirm>
  );
}

function headline(volume: string, { to, outcome }: Move): string {
  if (outcome === 'moved') return `Moved ${volume} to ${to}.`;
  if (outcome) return `The move of ${volume} to ${to}: ${outcome.message}`;
  return `Moving ${volume} to ${to}…`;
}

function MoveNotice({ volume, move }: { volume: string; move: Move }) {
  const { operation, outcome, messages, progress } = move;
  const [refusal, setRefusal] = useState('');
  const cancel = () =>
    call('POST /operations/:operation/cancel', { params: { operation } }).catch((error) =>
      setRefusal(messageOf(error)),
    );
  return (
    <Notice tone={outcome === null ? 'busy' : outcome === 'moved' ? 'ok' : 'bad'}>
      <div class="move">
        <div>
          {[headline(volume, move), ...messages, ...(outcome === null ? [...progress, refusal] : [])]
            .filter(Boolean)
            .map((text) => (
              <p key={text}>
                <Sentence text={text} />
              </p>
            ))}
        </div>
        {outcome === null ? (
          <Button changes onClick={cancel}>
            Cancel the move
          </Button>
        ) : (
          <Button kind="quiet" icon="close" aria-label="Dismiss" onClick={() => forgetMove(volume)} />
        )}
      </div>
    </Notice>
  );
}

export const MoveNotices = () => (
  <>
    {Object.entries(moves.value).map(
      ([volume, move]) => move && <MoveNotice key={move.operation} volume={volume} move={move} />,
    )}
  </>
);
