/**
 * A service that release 0.5 has stored keeps the defaults of 0.5 for the runs of jobs, the restart policy
 * and the update order, until its file says otherwise (rule C68). Such a service has no `LegacyDefaults` row
 * until a deploy stores these defaults there.
 */

import type { LegacyDefaults } from '../../base/contract/backup.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { DONE_ON_EXIT_LABEL, RUN_ONCE_LABEL, RUN_POLICY_LABEL } from '../../base/formats/labels.ts';
import {
  CRON_DAEMON_COMMANDS,
  CRON_SERVICE_NAME_PATTERN,
  DATA_RESET_PATTERN,
  DB_MIGRATION_PATTERN,
} from '../../base/formats/word-lists.ts';
import { object, oneOf, optional, readIfValid } from '../../base/wire/shape.ts';
import type { Table } from '../../rows/records/table.ts';
import { hasJobMode } from './parts.ts';
import type { Service } from './read.ts';
import { declaresPort, hasPortOrDomain } from './requests.ts';
import { fieldGroupRow } from './rows.ts';

export const LEGACY_DEFAULTS_GROUP = 'KeptDefaults';

const shape = object({
  runs: optional(oneOf('once', 'repeated')),
  restart: optional(oneOf('always', 'untold')),
  order: optional(oneOf('stop-first', 'start-first')),
});

export function readLegacyDefaults(table: Table, id: string): LegacyDefaults | undefined {
  const value = fieldGroupRow(table, id, LEGACY_DEFAULTS_GROUP)?.body.value;
  return value ? (readIfValid(shape, value, LEGACY_DEFAULTS_GROUP) ?? undefined) : undefined;
}

function runsScheduler(spec: ServiceSpec): boolean {
  if (CRON_SERVICE_NAME_PATTERN.test(spec.Name) && !hasPortOrDomain(spec)) return true;
  const { Command, Args } = Object(spec.TaskTemplate?.ContainerSpec);
  if (!Command && !Args) return false;
  const words = [Command, Args]
    .flat()
    .flatMap((part) => (typeof part === 'string' ? part.split(/[\s;&]+/) : []));
  const names = new Set(words.map((word) => word.slice(word.lastIndexOf('/') + 1)));
  return CRON_DAEMON_COMMANDS.some((needed) => needed.every((name) => names.has(name)));
}

/** Returns the update order that a service keeps from 0.5. Undefined if the present default applies. */
export function legacyUpdateOrder({ spec, kept }: Pick<Service, 'spec' | 'kept'>): LegacyDefaults['order'] {
  if (kept) return kept.order;
  return runsScheduler(spec) ? 'stop-first' : 'start-first';
}

interface Facts {
  /** it is an awaited job with a bind mount */
  isRepeatable: boolean;
  /** its short name and its command */
  action: string;
  /** its bind mounts in the project's folder, as the file has them */
  written: string[];
  /** its tasks stop first whatever the order is */
  mustStopFirst: boolean;
  isListening: boolean;
}

function isMigration({ TaskTemplate }: ServiceSpec, { action, written }: Facts): boolean {
  if (written.length === 0 || DATA_RESET_PATTERN.test(action)) return false;
  const program = TaskTemplate.ContainerSpec.Image.replace(/^.*\/|[:@].*$/g, '');
  return DB_MIGRATION_PATTERN.test([action, program, ...written].join(' '));
}

/** Returns what the defaults of 0.5 mean for this service, as far as the present defaults may differ. */
export function deriveLegacyDefaults(spec: ServiceSpec, facts: Facts): LegacyDefaults {
  const kept: LegacyDefaults = {};
  if (facts.isRepeatable) kept.runs = isMigration(spec, facts) ? 'repeated' : 'once';
  if (!hasJobMode(spec) && !spec.Labels?.[DONE_ON_EXIT_LABEL]) kept.restart = 'untold';
  if (facts.mustStopFirst) return kept;
  if (runsScheduler(spec)) kept.order = 'stop-first';
  else if (!declaresPort(spec) && !facts.isListening) kept.order = 'start-first';
  return kept;
}

/** Drops the kept defaults that the given specification sets itself. */
export function remainingLegacyDefaults(
  { runs, restart, order }: LegacyDefaults,
  given: ServiceSpec,
): LegacyDefaults {
  const kept: LegacyDefaults = {};
  if (runs && (given.Labels?.[RUN_POLICY_LABEL] ?? given.Labels?.[RUN_ONCE_LABEL]) === undefined)
    kept.runs = runs;
  if (restart && !given.TaskTemplate.RestartPolicy)
    kept.restart = given.Labels?.[DONE_ON_EXIT_LABEL] ? 'always' : restart;
  if (order && !given.UpdateConfig?.Order) kept.order = order;
  return kept;
}

const TEXTS = {
  once: "only an admin's `shoal compose up` runs it again for its bind mount: write `x-shoal: {runs: changed}` if no deploy should, or `always` if each one should",
  repeated:
    "only an admin's deploy runs it again for its bind mount: write `x-shoal: {runs: always}` if each deploy should, or `changed` if none should",
  always:
    'it restarts even after exit code 0: write `restart: always` to keep that, or `restart: on-failure` to let it finish',
  'stop-first':
    'its old task stops before the new one starts: write `order: stop-first` under `deploy.update_config` and `deploy.rollback_config`',
  'start-first':
    'its old and new tasks overlap in an update: write `order: start-first` under `deploy.update_config` to keep that, or `stop-first` if it must not run twice',
};

export function describeLegacyDefaults(
  name: string,
  { runs, restart, order }: LegacyDefaults = {},
): string[] {
  return [runs, restart, order].flatMap((answer) =>
    answer && answer !== 'untold' ? `${name} keeps a default of shoal 0.5, so ${TEXTS[answer]}` : [],
  );
}
