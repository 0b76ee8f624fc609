/**
 * Takes the backup that an update needs first, and shows the command that restores such a backup (rule G14).
 */
import type { RestoreOffer } from '../../../../protocol/base/contract/backups.ts';
import type { ConfirmOption } from '../../../../protocol/base/contract/findings.ts';
import type { ServiceSpecPatch } from '../../../../protocol/base/contract/spec.ts';
import { sendAfterBackup } from '../../../base/words/backup-first.ts';
import { call, mesh, stream } from '../connection/index.ts';
import { Command } from '../parts/index.ts';

const backUp = (name: string): Promise<void> =>
  new Promise((resolve, reject) =>
    stream(
      'POST /backups/:name/before-release',
      { params: { name } },
      {
        line(line) {
          if ('error' in line) reject(new Error(line.error.message));
          else if ('result' in line) resolve();
        },
        end: (error) => reject(error ?? new Error('the host did not report the end of the backup')),
      },
    ),
  );

export const updateService = (id: string, body: ServiceSpecPatch, query: ConfirmOption) =>
  sendAfterBackup(
    () => call('POST /services/:service/update', { params: { service: id }, query, body }),
    () => backUp(mesh.value?.services.find((one) => one.id === id)?.stack ?? ''),
  );

export const RestoreCommand = ({ restore }: { restore: RestoreOffer | undefined }) =>
  restore ? (
    <>
      <p class="muted">
        This command {restore.does}. You lose {restore.loses}.
      </p>
      <Command words={restore.command} />
    </>
  ) : null;
