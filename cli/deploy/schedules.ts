/** Refuses to give a scheduled job to an older agent, which would run it at once and never again. */
import { SCHEDULE_LABEL } from '../../protocol/contract/labels.ts';
import type { ServiceSpec } from '../../protocol/contract/spec.ts';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';

export async function checkSchedules(context: Context, services: readonly ServiceSpec[]): Promise<void> {
  const job = services.find(
    ({ TaskTemplate }) => TaskTemplate.ContainerSpec.Labels?.[SCHEDULE_LABEL] !== undefined,
  );
  if (!job) return;
  await context.call('GET /jobs', {}).catch((error: unknown) => {
    if (!(error instanceof CommandError && error.code === 'NOT_FOUND')) throw error;
    const message = `${job.Name} has a schedule, which this agent does not know: deploy on a newer host, or run \`shoal host upgrade --all\` first`;
    throw new CommandError({ code: 'NOT_ALLOWED', message });
  });
}
