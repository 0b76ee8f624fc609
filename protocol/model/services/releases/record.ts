/**
 * The two records of a deploy (rule C90). A command writes a release for each service that it changes, and
 * the deploy's judge writes a verdict on each. Every host has rows of its own, so a partition loses neither.
 */

import { DEPENDS_ON_CONDITIONS } from '../../../base/contract/services.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { accessRuleText } from '../../../base/formats/access.ts';
import type { HostId } from '../../../base/identity.ts';
import { MAX_DATE_MS } from '../../../base/time.ts';
import {
  dictionary,
  flag,
  integer,
  list,
  nullable,
  object,
  oneOf,
  optional,
  plainObject,
  readIfValid,
  text,
} from '../../../base/wire/shape.ts';
import type { Table } from '../../../rows/records/table.ts';
import { entriesOf, entryOf } from '../../../rows/records/table.ts';
import type { ContainerSetup } from '../changes.ts';
import { isReadableSpec } from '../check.ts';
import type { ReleaseSettings } from '../release-settings.ts';
import { releaseSettings } from '../release-settings.ts';
import { setupOf } from './setup.ts';

// Hosts report no events for groups that begin with `Former.`.
const RELEASE_GROUP = 'Former.release.';
const CONTAINERS_GROUP = 'Former.containers.';
export const VERDICTS_GROUP = 'Former.verdicts';

export const releaseGroupsAt = (place: number) => [RELEASE_GROUP + place, CONTAINERS_GROUP + place] as const;

export const isReleaseGroup = (group: string): boolean =>
  group === VERDICTS_GROUP || group.startsWith(RELEASE_GROUP) || group.startsWith(CONTAINERS_GROUP);

const releaseId = text(200);
const line = optional(text(1_000));

/** The fields that all releases of one command share. */
const deployShape = object({
  /** the origin of the change, or `undo` and `redo` for those of a judge */
  kind: text(40),
  /** the host that judges it while it is there */
  host: text(80),
  caller: line,
  user: line,
  author: line,
  commit: line,
  message: line,
  branch: line,
  committedAt: optional(integer()),
  /** how long it may make no progress */
  timeoutMs: optional(integer()),
  /** only for the file of a stack: its number, the stamp of its plan, and the services that it prunes */
  number: optional(integer()),
  plannedAt: optional(integer()),
  removed: optional(list(text(300))),
  /** only for the rollback of a stack: the first deploy that it takes back */
  takesBack: optional(releaseId),
});

/** How a release was when the next one replaced it (rule C76). */
export const ENDING_FIELDS = {
  /** its update had failed, or was still under way */
  isUnproven: optional(flag),
  updateFailure: line,
  /** it may have written some of the service's data */
  hasData: optional(flag),
  /** no problem offers a rollback to it */
  wasFailing: optional(flag),
  /** a rollback to it is offered only if no other release has worked */
  crashedOnTrial: optional(flag),
  /** it was a job, or its task had ended well and for good */
  hadFinished: optional(flag),
};
const endingShape = object(ENDING_FIELDS);

const awaitedShape = object({
  service: text(300),
  condition: oneOf(...DEPENDS_ON_CONDITIONS),
  required: flag,
  /** the dependency's release must be at least as new as this */
  since: integer(),
});

/** What a command knows about one of its releases. */
const FACT_FIELDS = {
  /** the deploy has created the service */
  isNew: optional(flag),
  /** the deploy prunes the service */
  ends: optional(flag),
  /** the service was stopped, down or in a crash loop, so a failure has nothing to go back to */
  wasDown: optional(flag),
  /** the deploy has worked only once the tasks of this release do */
  mustRun: optional(flag),
  /** the service keeps something until this deploy has worked (rule C91) */
  keeps: optional(flag),
  changes: optional(list(text(300))),
  /** the dependencies that it waits for (rule C27), and the hosts that had its new volumes (rule D3) */
  awaits: optional(list(awaitedShape)),
  found: optional(dictionary(list(text(40)), 10_000)),
  /** only from a judge: the release that has failed, the one whose place this takes, and the cause */
  undo: optional(object({ of: releaseId, to: releaseId, why: text(1_000) })),
};
const factsShape = object(FACT_FIELDS);

const releaseShape = object({
  ...FACT_FIELDS,
  /** all releases of a deploy have the same id, and later deploys have greater ones */
  id: releaseId,
  /** absent if no command has recorded this release, and the next one has found it in the field groups */
  deploy: optional(deployShape),
  number: integer(1, 2 ** 40),
  /** it only restarts or copies the release before, and so keeps that number */
  isRepeat: optional(flag),
  at: nullable(integer(0, MAX_DATE_MS)),
  by: nullable(text(253)),
  /** the stamp of its containers, and that of the field groups which it has changed */
  stamp: integer(),
  writtenAs: integer(),
  /** those whose containers are made like this, its own last; empty while it waits */
  generations: list(text(80), 100),
  /** the specification without its task template, if that has a second row */
  spec: plainObject,
  /** why it was undone */
  failed: line,
  replaced: optional(object({ id: releaseId, ending: endingShape })),
});

/**
 * `begun`: it has stopped waiting. `replaced`: a later command has taken its deploy over. `failed` and
 * `kept`: its deploy has failed, but it stays; it has failed itself, or has passed. Of two verdicts the later
 * one in this list counts, since the partition itself may have caused a failure.
 */
const STATES = ['begun', 'replaced', 'failed', 'undone', 'kept', 'worked'] as const;

const verdictShape = object({
  state: oneOf(...STATES),
  why: line,
  /** it has failed itself, and is not merely part of a deploy that has */
  isCause: optional(flag),
  /** only for a release that has waited */
  generation: optional(text(80)),
});

export type Deploy = Pick<ReturnType<typeof deployShape>, 'kind' | 'host'> &
  Partial<ReturnType<typeof deployShape>>;
export type ReleaseEnding = Partial<ReturnType<typeof endingShape>>;
export type ReleaseFacts = Partial<ReturnType<typeof factsShape>>;
export type AwaitedDependency = ReturnType<typeof awaitedShape>;
export type Verdict = { state: (typeof STATES)[number] } & Partial<ReturnType<typeof verdictShape>>;

type Stored = ReturnType<typeof releaseShape>;

export interface Release
  extends ContainerSetup,
    ReleaseEnding,
    ReleaseFacts,
    Pick<Stored, 'id' | 'number' | 'at' | 'by' | 'stamp' | 'writtenAs' | 'generations'> {
  deploy?: Deploy | undefined;
  /** in place of the host's name, if the release was found in the field groups */
  byHost?: HostId | undefined;
  isRepeat?: boolean | undefined;
  failed?: string | undefined;
  replaced?: { id: string; ending: ReleaseEnding } | undefined;
  /** absent while its deploy is open */
  verdict?: Verdict | undefined;
  /** these three are absent if 0.8 or an earlier release has kept too little */
  spec?: ServiceSpec | undefined;
  settings?: ReleaseSettings | undefined;
  accessRule?: string | undefined;
  /** false if it returns only with its containers, as those that 0.7 has stored do */
  isWhole?: boolean | undefined;
  /** the host that has its rows, and their place in that host's ring */
  row?: { origin: HostId; place: number } | undefined;
}

export const contentOf = (spec: ServiceSpec) => ({
  ...setupOf(spec),
  spec,
  settings: releaseSettings(spec),
  accessRule: accessRuleText(spec),
  isWhole: true,
});

/** Returns the values of a release's rows. The task template has the second one only if it does not fit. */
export function releaseRowValues(
  { spec, ...release }: Release & { spec: ServiceSpec },
  fits: (value: unknown) => boolean,
): [unknown, unknown] {
  const { TaskTemplate, ...rest } = spec;
  const whole = releaseShape({ ...release, spec }, 'release');
  return fits(whole) ? [whole, null] : [{ ...whole, spec: rest }, TaskTemplate];
}

/**
 * A release counts once its rows have arrived. Members may write anything, so unreadable ones are skipped.
 */
export function storedReleases(table: Table, id: string): Release[] {
  const verdicts = entriesOf(table, 'service', id)
    .filter(({ row }) => row.group === VERDICTS_GROUP)
    .map(({ body }) => readVerdicts(body.value));
  return entriesOf(table, 'service', id).flatMap(({ row, body }): Release[] => {
    const stored = row.group.startsWith(RELEASE_GROUP) && readIfValid(releaseShape, body.value, row.group);
    if (!stored) return [];
    const place = Number(row.group.slice(RELEASE_GROUP.length));
    const task = entryOf(table, 'service', id, CONTAINERS_GROUP + place, row.origin);
    const spec = { TaskTemplate: task?.row.hlc === row.hlc ? task.body.value : undefined, ...stored.spec };
    if (!isReadableSpec(spec)) return [];
    const own = verdicts.flatMap((ofJudge) => ofJudge[stored.id] ?? []);
    const highest = own.toSorted((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state)).at(-1);
    const generations = [...stored.generations, ...own.flatMap(({ generation }) => generation ?? []).sort()];
    const verdict = highest?.state === 'begun' ? undefined : highest;
    return [{ ...stored, ...contentOf(spec), generations, verdict, row: { origin: row.origin, place } }];
  });
}

/** Reads the row of one judge, which has its verdicts by the ids of the releases. */
export const readVerdicts = (value: unknown): Record<string, Verdict> =>
  readIfValid(dictionary(verdictShape, 1_000), value ?? {}, VERDICTS_GROUP) ?? {};

export const isOpen = ({ deploy, verdict }: Release): boolean => deploy !== undefined && !verdict;

export const hasPassed = ({ verdict }: Release): boolean =>
  verdict?.state === 'worked' || verdict?.state === 'kept';

/** False while the release waits for its dependencies, and if it was given up before its turn. */
export const hasBegun = ({ deploy, generations }: Release): boolean => !deploy || generations.length > 0;

/** False for a release that a judge has written, or that was found in the field groups. */
export const isAskedFor = ({ deploy, undo }: Release): boolean => deploy !== undefined && !undo;
