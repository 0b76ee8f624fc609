/** Asks before a lost volume is restored from its backup, and shows how far that is. */
import { signal } from '@preact/signals';
import type { VolumeInfo } from '../../../../../protocol/base/contract/volume-info.ts';
import { formatUtc } from '../../../../../protocol/base/words/volume-info.ts';
import { mesh, stream } from '../../connection/index.ts';
import { Button, Confirm, listed, Notice, Sentence, type Tone } from '../../parts/index.ts';
import { homeState } from './protection.tsx';
import './volumes.css';

/**
 * The restores that this tab has begun, by volume. They outlive the screen, so that one can look elsewhere
 * meanwhile.
 */
const restores = signal<Record<string, { tone: Tone; lines: string[] }>>({});

export const isRestoring = (volume: string): boolean => restores.value[volume]?.tone === 'busy';

function forget(volume: string): void {
  const { [volume]: _, ...others } = restores.value;
  restores.value = others;
}

/** The host that the agent has found for the backup. An older copy there is set aside. */
function targetOf({ recoveries, copies }: VolumeInfo): { host?: string; overwrite?: boolean } {
  const id = recoveries?.find(({ kind }) => kind === 'backup')?.host;
  const host = mesh.value?.hosts.find((one) => one.id === id)?.name;
  return { host, overwrite: copies.some(({ hostId }) => hostId === id) };
}

async function beginRestore(volume: string, body: ReturnType<typeof targetOf>): Promise<void> {
  const note = (tone: Tone, ...lines: string[]): void => {
    restores.value = { ...restores.value, [volume]: { tone, lines } };
  };
  const fail = (why: string): void => note('bad', `The restore of ${volume}: ${why}`);
  const headline = `Restoring ${volume}…`;
  note('busy', headline);
  stream(
    'POST /volumes/:volume/restore',
    { params: { volume }, body },
    {
      line(line) {
        if ('step' in line) note('busy', headline, line.step);
        else if ('progress' in line) note('busy', headline, ...line.progress);
        else if ('error' in line) fail(line.error.message);
        else if ('result' in line) {
          const { host, at, notes } = line.result.data;
          note('ok', `Restored ${volume} on ${host}, as it was at ${formatUtc(at)}.`, ...notes);
        }
      },
      end(error) {
        if (isRestoring(volume)) fail(error?.message ?? 'the host did not report a result');
      },
    },
  );
}

interface RestoreProps {
  volume: VolumeInfo;
  /** ISO time of the newest backup that this mesh knows */
  at: string | undefined;
  onClose: () => void;
}

export function RestoreDialog({ volume, at, onClose }: RestoreProps) {
  const { name, host, services } = volume;
  const target = targetOf(volume);
  const flags = [target.host ? ['--host', target.host] : [], target.overwrite ? '--overwrite' : []].flat();
  return (
    <Confirm
      title={`Restore ${name}`}
      verb="Restore the volume"
      command={['shoal', 'volume', 'restore', name, '--at', 'latest', ...flags]}
      run={() => beginRestore(name, target)}
      isDanger
      onClose={onClose}
    >
      <p>
        The newest backup is restored on {target.host ?? 'another host'}, and the tasks of {listed(services)}{' '}
        start there. <strong>You lose the writes since {at ? formatUtc(at) : 'that backup'}.</strong> Other
        volumes do not go back in time.
      </p>
      {target.overwrite && <p>The older copy on that host is set aside.</p>}
      {!at && (
        <Notice tone="warn">This mesh has made no backup of it, so the repository may have none.</Notice>
      )}
      {homeState(volume) === 'failed' && (
        <p>If {host} is only rebooting, wait instead: it has all the data.</p>
      )}
      {host && <p>Make sure that {host} is off, because a disconnected host may still accept writes.</p>}
    </Confirm>
  );
}

export const RestoreNotices = ({ volumes }: { volumes: readonly VolumeInfo[] }) => (
  <>
    {Object.entries(restores.value)
      .filter(([volume]) => volumes.some(({ name }) => name === volume))
      .map(([volume, { tone, lines }]) => (
        <Notice key={volume} tone={tone}>
          <div class="move">
            <div>
              {lines.map((text) => (
                <p key={text}>
                  <Sentence text={text} />
                </p>
              ))}
            </div>
            {tone !== 'busy' && (
              <Button kind="quiet" icon="close" aria-label="Dismiss" onClick={() => forget(volume)} />
            )}
          </div>
        </Notice>
      ))}
  </>
);
