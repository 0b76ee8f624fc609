/** Notes that a new stack has backups from another mesh. A user who deploys after losing all hosts may expect the data to be back. */
import type { DeployResult } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { count } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';

const DEADLINE_MS = 25_000;

/** An unreadable repository gives no note, since the first backup reports that. */
export async function foreignBackupNotes(
  context: Context,
  stack: string,
  services: readonly ServiceSpec[],
  results: readonly DeployResult[],
): Promise<string[]> {
  const isNew = results.every(({ result }) => result === 'created');
  if (!isNew || !services.some(({ Labels }) => Labels?.[BACKUP_LABEL])) return [];
  const { data: plans } = await context.call('GET /backups', {}).catch(() => ({ data: [] }));
  const notes = plans
    .filter((plan) => plan.stack === stack && plan.last === null)
    .map(async ({ name, kind, to }) => {
      const { data } = await context.call('GET /backups/:name/foreign', {
        params: { name },
        deadlineMs: DEADLINE_MS,
      });
      const command = kind === 'volume' ? 'volume restore' : 'restore';
      const restore = `\`shoal ${command} ${name} --at ${data.at} --overwrite\` restores the newest`;
      return data.at
        ? `${to} has ${count(data.count, 'backup')} of ${name} from another mesh, and a deploy does not restore data: ${restore}`
        : [];
    });
  return (await Promise.all(notes.map((note) => note.catch(() => [])))).flat();
}
