/**
 * Makes a job of each service that has a schedule, and refuses the keys that need a container between its
 * runs.
 */
import { calendar } from '../../../agent/base/system/calendar.ts';
import {
  DOMAINS_LABEL,
  JOB_TIMEOUT_LABEL,
  SCHEDULE_LABEL,
  TIMEZONE_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import type { ProjectDraft, ServiceDraft } from '../draft.ts';
import { addOption } from '../keys/key.ts';
import type { Position } from '../read/position.ts';
import { note, problem, type Report } from '../report.ts';
import { sharesOf } from './shares.ts';

const LABELS = { schedule: SCHEDULE_LABEL, timezone: TIMEZONE_LABEL, timeout: JOB_TIMEOUT_LABEL } as const;
const SETTINGS = ['schedule', 'timezone', 'timeout'] as const;

type Refuse = (at: Position, key: string, message: string) => void;

const isScheduled = (draft: ServiceDraft | undefined): boolean =>
  draft?.schedule !== undefined || draft?.labels?.has(SCHEDULE_LABEL) === true;

const checkCalendar = ({ schedule, timezone }: ServiceDraft, refuse: Refuse): void => {
  const ofSchedule = schedule && calendar.fault(schedule.text, 'UTC');
  if (ofSchedule) refuse(schedule.at, 'x-shoal.schedule', ofSchedule);
  const ofZone = timezone && calendar.fault('@daily', timezone.text);
  if (ofZone) refuse(timezone.at, 'x-shoal.timezone', ofZone);
};

const checkKeys = (draft: ServiceDraft, at: Position, refuse: Refuse): void => {
  const { deploy, restart, ports: [port] = [], labels } = draft;
  if ((deploy?.restart ?? restart)?.Condition === 'any')
    refuse(
      at,
      deploy?.restart ? 'deploy.restart_policy' : 'restart',
      `a scheduled job must exit: write ${deploy?.restart ? 'condition: none' : 'restart: "no"'}, or on-failure to repeat a run that fails`,
    );
  if (port)
    refuse(port.at, 'ports', 'nothing would answer between the runs of a scheduled job: remove ports');
  if (deploy?.labels?.has(DOMAINS_LABEL) || labels?.has(DOMAINS_LABEL))
    refuse(at, 'labels', `nothing would answer between the runs of a scheduled job: remove ${DOMAINS_LABEL}`);
};

const checkDependencies = (draft: ServiceDraft, { services }: ProjectDraft, refuse: Refuse): void => {
  const needed = [
    ...[...(draft.dependsOn ?? [])].map(([service, { at }]) => ({ key: 'depends_on', service, at })),
    ...sharesOf(draft).map(({ key, share: { service = '', at } }) => ({ key, service, at })),
  ];
  for (const { key, service, at } of needed)
    if (isScheduled(services.get(service)))
      refuse(at, key, `${service} runs only on its schedule, so nothing can depend on it: remove this entry`);
};

const makeJob = (draft: ServiceDraft): void => {
  const { mode, restart } = draft.deploy ?? {};
  draft.deploy = {
    ...draft.deploy,
    mode: mode?.startsWith('global') ? 'global-job' : 'replicated-job',
    ...(restart && { restart: { ...restart, Condition: restart.Condition ?? 'on-failure' } }),
  };
  // A job often has the image of a server, whose health check would end each long run.
  draft.healthcheck = { disable: true };
  for (const name of SETTINGS)
    if (draft[name]) addOption(draft, `ContainerSpec.Labels.${LABELS[name]}`, draft[name].text);
};

export const resolveSchedules = (project: ProjectDraft, report: Report): void => {
  for (const [service, draft] of project.services) {
    const refuse: Refuse = (at, key, message) => problem(report, at, `services.${service}.${key}`, message);
    checkDependencies(draft, project, refuse);
    checkCalendar(draft, refuse);
    if (!isScheduled(draft)) {
      for (const name of SETTINGS)
        if (draft[name])
          refuse(
            draft[name].at,
            `x-shoal.${name}`,
            'this key applies only to a scheduled job: add schedule, or remove the key',
          );
      continue;
    }
    const { at } = draft.schedule ?? draft;
    checkKeys(draft, at, refuse);
    const { Test, disable } = draft.healthcheck ?? {};
    if (Test && Test[0] !== 'NONE' && !disable)
      note(
        report,
        'needless',
        at,
        `services.${service}.healthcheck`,
        'no effect here: the exit code tells whether a run has succeeded',
      );
    makeJob(draft);
  }
};
