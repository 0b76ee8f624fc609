/** Refuses to give a schedule, automatic updates or backups to an older agent. That agent would run the job at once, and ignore the rest. */
import { STAYS_OUT } from '../../protocol/contract/auto-update.ts';
import { BACKUP_LABEL, SCHEDULE_LABEL, UPDATE_LABEL } from '../../protocol/contract/labels.ts';
import type { ServiceSpec } from '../../protocol/contract/spec.ts';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';

function dutyOf({ Name, Labels, TaskTemplate }: ServiceSpec): string[] {
  if (TaskTemplate.ContainerSpec.Labels?.[SCHEDULE_LABEL] !== undefined) return [`${Name} has a schedule`];
  return (Labels?.[UPDATE_LABEL] ?? STAYS_OUT) === STAYS_OUT ? [] : [`${Name} asks for automatic updates`];
}

export async function checkDuties(context: Context, services: readonly ServiceSpec[]): Promise<void> {
  const saved = services.find(({ Labels }) => Labels?.[BACKUP_LABEL] !== undefined);
  const duty = saved ? `${saved.Name} asks for backups` : services.flatMap(dutyOf)[0];
  if (!duty) return;
  await context.call(saved ? 'GET /backups' : 'GET /jobs', {}).catch((error: unknown) => {
    if (!(error instanceof CommandError && error.code === 'NOT_FOUND')) throw error;
    const message = `${duty}, which this agent does not know: deploy on a newer host, or run \`shoal host upgrade --all\` first`;
    throw new CommandError({ code: 'NOT_ALLOWED', message });
  });
}
