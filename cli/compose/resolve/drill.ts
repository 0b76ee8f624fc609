/** Gives each service the label with the settings for the drills of its stack. */
import { calendar } from '../../../agent/base/system/calendar.ts';
import type { DrillSettings } from '../../../protocol/base/contract/clones.ts';
import { DRILL_SETTINGS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { volumeName } from '../convert/mounts.ts';
import type { ProjectDraft } from '../draft.ts';
import { note, problem, type Report } from '../report.ts';

const MAX_CHARACTERS = 4_096;

export function resolveDrill(project: ProjectDraft, stack: string, report: Report): void {
  const { drill, services, volumes } = project;
  if (!drill) return;
  const {
    at,
    schedule,
    timezone,
    check = new Map<string, string>(),
    from,
    timeoutMs,
    without = [],
    empty,
  } = drill;
  const refuse = (key: string, message: string): void => problem(report, at, `x-shoal.drill.${key}`, message);
  const faults = {
    schedule: schedule && calendar.fault(schedule, 'UTC'),
    timezone:
      timezone && (schedule ? calendar.fault('@daily', timezone) : 'only valid with a schedule: remove it'),
    check: typeof check === 'string' && `name the service that runs it, as in check: {db: COMMAND}`,
  };
  for (const [key, fault] of Object.entries(faults)) if (fault) refuse(key, fault);
  const checks = typeof check === 'string' ? [] : [...check];
  for (const [name] of checks)
    if (!services.has(name) || without.includes(name))
      refuse('check', `'${name}' is not one of the services that the drill starts`);
  if (schedule && checks.length === 0)
    note(
      report,
      'unchecked-drill',
      at,
      'x-shoal.drill',
      'without a check, a database that starts empty passes the drill: add check: {SERVICE: COMMAND}',
    );
  for (const name of without)
    if (!services.has(name) && !project.unchosen?.has(name))
      refuse('without', `'${name}' is not a service in this file`);
  for (const name of empty ?? [])
    if (!volumes?.has(name) && !name.includes('/'))
      refuse(
        'empty',
        `'${name}' is not a volume in this file, the absolute path of a bind mount, or SERVICE:PATH`,
      );
  const settings: DrillSettings = {
    schedule,
    timezone,
    from,
    timeoutMs,
    ...(checks.length > 0 && { check: Object.fromEntries(checks) }),
    ...(without.length > 0 && { without: without.filter((name) => services.has(name)) }),
    empty: empty?.map((name) => (volumes?.has(name) ? volumeName(stack, name, volumes) : name)),
  };
  const label = JSON.stringify(settings);
  if (label.length > MAX_CHARACTERS)
    refuse(
      'check',
      `the drill's settings are longer than ${MAX_CHARACTERS} characters: move the check into a script`,
    );
  for (const service of services.values())
    service.deploy = {
      ...service.deploy,
      labels: new Map(service.deploy?.labels).set(DRILL_SETTINGS_LABEL, label),
    };
}
