/** Refuses to give an access rule, a check, a schedule, automatic updates, backups or drills to an older agent. That agent would run the job at once, and ignore the rest. */

import type { ServiceSpec } from '../../protocol/contract/spec.ts';
import { lockText, writtenLabel } from '../../protocol/shared/access.ts';
import { STAYS_OUT } from '../../protocol/shared/auto-update.ts';
import {
  BACKUP_LABEL,
  CHECK_LABEL,
  DRILL_LABEL,
  OPTIONS_LABEL,
  SCHEDULE_LABEL,
  UPDATE_LABEL,
} from '../../protocol/shared/labels.ts';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';

/** Each feature with a route that came with it, the newest first. */
const DUTIES = [
  [
    'GET /access',
    'has an access rule or a proxy option',
    (spec: ServiceSpec) => (lockText(spec) ?? writtenLabel(spec, OPTIONS_LABEL)) !== undefined,
  ],
  [
    'GET /status',
    'has a check',
    ({ TaskTemplate }: ServiceSpec) => TaskTemplate.ContainerSpec.Labels?.[CHECK_LABEL] !== undefined,
  ],
  ['GET /drills', 'asks for drills', ({ Labels }: ServiceSpec) => Labels?.[DRILL_LABEL] !== undefined],
  ['GET /backups', 'asks for backups', ({ Labels }: ServiceSpec) => Labels?.[BACKUP_LABEL] !== undefined],
  [
    'GET /jobs',
    'has a schedule',
    ({ TaskTemplate }: ServiceSpec) => TaskTemplate.ContainerSpec.Labels?.[SCHEDULE_LABEL] !== undefined,
  ],
  [
    'GET /jobs',
    'asks for automatic updates',
    ({ Labels }: ServiceSpec) => (Labels?.[UPDATE_LABEL] ?? STAYS_OUT) !== STAYS_OUT,
  ],
] as const;

export async function checkDuties(context: Context, services: readonly ServiceSpec[]): Promise<void> {
  const [route, words, asks] = DUTIES.find((duty) => services.some(duty[2])) ?? [];
  if (!route || !asks) return;
  await context.call(route, {}).catch((error: unknown) => {
    if (!(error instanceof CommandError && error.code === 'NOT_FOUND')) throw error;
    const message = `${services.find(asks)?.Name} ${words}, which this agent does not know: deploy on a newer host, or run \`shoal host upgrade --all\` first`;
    throw new CommandError({ code: 'NOT_ALLOWED', message });
  });
}
