/**
 * The schedule of a job. Its labels are part of the task template, so they arrive in one row with the
 * constraint that requires this feature (rule J5).
 */

import type { ServiceSpec, TaskTemplate } from '../../base/contract/spec.ts';
import {
  JOB_TIMEOUT_LABEL,
  ONE_OFF_LABEL,
  SCHEDULE_LABEL,
  TIMEZONE_LABEL,
} from '../../base/formats/labels.ts';
import { escapeBreaks } from '../../base/text/line-breaks.ts';
import type { Millis } from '../../base/time.ts';
import { MAX_RUN_TASKS } from '../../rows/records/run.ts';
import { hasJobMode, portsOf, replicasOf } from './parts.ts';

/**
 * Reads cron expressions. The core gets it from outside, as it gets cryptography; equal arguments give equal
 * answers.
 */
export interface CronCalendar {
  /** returns the first tick after that time; null: there is none, or the expression or zone is wrong */
  next(expression: string, zone: string, after: Millis): Millis | null;
  /** returns what is wrong with the expression or zone in one line, or null */
  fault(expression: string, zone: string): string | null;
  /**
   * writes a time as the clocks of a valid zone show it: `2026-03-29 02:30`, with seconds only if there are
   * any
   */
  localTime(at: Millis | string, zone: string): string;
}

export const NO_CALENDAR: CronCalendar = {
  next: () => null,
  fault: () => 'this host cannot read schedules',
  localTime: () => '',
};

export interface Schedule {
  expression: string;
  zone: string;
  timeoutMs: Millis;
}

/** The field group of an operator's request for a run now. Its value is the run's time. */
export const RUN_NOW_GROUP = 'RunNow';

const DEFAULT_TIMEOUT_S = 86_400;
const SECONDS = /^[1-9]\d{0,8}$/;

/** Undefined for a command of `shoal run`, which has the labels of its original. */
export function scheduleOf({ ContainerSpec: { Labels } }: TaskTemplate): Schedule | undefined {
  const expression = Labels?.[SCHEDULE_LABEL];
  if (typeof expression !== 'string' || Labels?.[ONE_OFF_LABEL] !== undefined) return undefined;
  const timeout = Labels?.[JOB_TIMEOUT_LABEL] ?? '';
  const timeoutMs = (SECONDS.test(timeout) ? Number(timeout) : DEFAULT_TIMEOUT_S) * 1_000;
  return { expression, zone: Labels?.[TIMEZONE_LABEL] ?? 'UTC', timeoutMs };
}

/** Returns what is wrong with the schedule of a specification in one line, or null. */
export function scheduleFault(calendar: CronCalendar, spec: ServiceSpec): string | null {
  const fault = wrongLabels(spec) ?? wrongJob(calendar, spec);
  return fault && escapeBreaks(`service ${spec.Name}: ${fault}`);
}

function wrongLabels({ Labels, TaskTemplate }: ServiceSpec): string | null {
  const all = [SCHEDULE_LABEL, TIMEZONE_LABEL, JOB_TIMEOUT_LABEL];
  const misplaced = all.find((label) => Labels?.[label] !== undefined);
  if (misplaced) return `${misplaced} is a container label: put it under labels, not deploy.labels`;
  const given = TaskTemplate.ContainerSpec.Labels ?? {};
  const first = all.find((label) => given[label] !== undefined);
  if (first && first !== SCHEDULE_LABEL) return `label ${first} needs the label ${SCHEDULE_LABEL}`;
  const timeout = given[JOB_TIMEOUT_LABEL];
  return timeout === undefined || SECONDS.test(timeout)
    ? null
    : `label ${JOB_TIMEOUT_LABEL}: expected a number of seconds, such as 3600, found '${timeout}'`;
}

function wrongJob(calendar: CronCalendar, spec: ServiceSpec): string | null {
  const schedule = scheduleOf(spec.TaskTemplate);
  if (!schedule) return null;
  if (!hasJobMode(spec)) return 'a schedule needs the mode replicated-job or global-job';
  if (portsOf(spec).length > 0) return 'a scheduled job cannot publish ports: remove them, or the schedule';
  if (replicasOf(spec) > MAX_RUN_TASKS)
    return `a scheduled job can have at most ${MAX_RUN_TASKS} tasks, not ${replicasOf(spec)}`;
  return calendar.fault(schedule.expression, schedule.zone);
}
