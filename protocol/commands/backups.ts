/** The part of a deploy that concerns backups on a schedule: refusals and notes. */

import { type BackupSettings, KEEP_RULES } from '../contract/backups.ts';
import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { mountedBy, whyLeftOut } from '../data/backups/contents.ts';
import { backupPlans, nameOfPlan } from '../data/backups/plans.ts';
import { presentHosts } from '../membership/view.ts';
import { newestOf } from '../objects/files/versions.ts';
import { isOperator } from '../objects/readers.ts';
import { backupSecretsOf, backupSettingsOf, parseBackupLabel } from '../services/backups.ts';
import { isJob } from '../services/read.ts';
import { addressFault, kindOfAddress } from '../shared/backups.ts';
import { failure } from '../shared/errors.ts';
import { FILE_NAME } from '../shared/files.ts';
import { imageFault } from '../shared/image-name.ts';
import { BACKUP_LABEL } from '../shared/labels.ts';
import { escapeBreaks } from '../shared/line-breaks.ts';
import { STACK_LABEL } from '../shared/spec.ts';
import type { State } from '../state.ts';
import { sameValue } from '../wire/same.ts';
import { ShapeError } from '../wire/shape.ts';
import type { Deployed } from './addresses.ts';
import { keyOf, type Prepared } from './new-files.ts';

export function refuseBackups(state: State, deployed: readonly Deployed[], files: Prepared): Failure | null {
  const kinds = new Map<string, boolean>();
  for (const { spec } of deployed) {
    const refuse = (why: string) => failure('BAD_SPEC', escapeBreaks(`service ${spec.Name}: ${why}`));
    const fault = labelFault(spec) ?? secretFault(state, spec, files);
    if (fault) return refuse(fault);
    for (const settings of backupSettingsOf(spec)) {
      const [name, isOfStack] = [nameOfPlan(spec, settings), settings.volume === undefined];
      if (kinds.get(name) === !isOfStack)
        return refuse(`a stack and a volume both have backups named ${name}: rename the volume`);
      kinds.set(name, isOfStack);
      const why = settingsFault(state, settings) ?? mountFault(spec, settings);
      if (why) return refuse(`the backup of ${name}: ${why}`);
    }
  }
  return null;
}

/** The label is compared with what was read, so that a mistyped key is not ignored. */
function labelFault({ Labels }: ServiceSpec): string | null {
  const label = Labels?.[BACKUP_LABEL];
  if (label === undefined) return null;
  try {
    const isWhole = sameValue(JSON.parse(JSON.stringify(parseBackupLabel(label))), JSON.parse(label));
    return isWhole ? null : `label ${BACKUP_LABEL} has a key that is no setting of backups: remove it`;
  } catch (error) {
    return `label ${BACKUP_LABEL}: ${error instanceof ShapeError ? error.message : 'expected a list in JSON'}`;
  }
}

function secretFault(state: State, spec: ServiceSpec, { ids }: Prepared): string | null {
  for (const name of backupSecretsOf(spec)) {
    const isOfFile = ids.has(keyOf({ kind: 'secret', name }));
    if (!isOfFile && !newestOf(state.table, 'secret', name))
      return `its backup needs the secret ${name}; \`shoal secret set --standalone ${name} FILE\` makes it`;
  }
  return null;
}

function settingsFault({ calendar }: State, settings: BackupSettings): string | null {
  const { to, schedule, timezone = 'UTC', credentials, keep, image } = settings;
  if (keep && !KEEP_RULES.some((rule) => keep[rule])) return 'keep has no rule: add one, or remove keep';
  if (addressFault(to)) return `to: ${addressFault(to)}`;
  if (kindOfAddress(to) !== 'folder' && credentials === undefined)
    return 'S3 and SFTP need credentials, the name of a secret';
  return calendar.fault(schedule, timezone) ?? (image === undefined ? null : imageFault(image));
}

function mountFault(spec: ServiceSpec, settings: BackupSettings): string | null {
  const { volume, to, exclude = [], before, after } = settings;
  const sources = mountedBy(spec).filter((one) => (volume ?? one) === one && !exclude.includes(one));
  if (!FILE_NAME.test(nameOfPlan(spec, settings)))
    return 'only a name of at most 100 characters can have one';
  if (volume === undefined && spec.Labels?.[STACK_LABEL] === undefined)
    return 'the service is in no stack: name a volume';
  if (volume !== undefined && sources.length === 0) return 'the service does not mount this volume';
  const why = volume !== undefined && whyLeftOut({ spec }, volume);
  if (why) return `${why}; remove backup`;
  const held = sources.filter((one) => whyLeftOut({ spec }, one) === null);
  const outer = held.find((one) => `${to}/`.startsWith(`${one}/`));
  if (outer) return `it would hold its own repository, which lies in ${outer}: choose another folder`;
  const hasTasks = !isJob(spec) && held.length > 0;
  return (before ?? after) === undefined || hasTasks
    ? null
    : 'before and after need a service that keeps running and has a volume in the backup';
}

/** Tells what a new or changed backup lacks. The services are not stored yet. */
export function backupNotes(state: State, deployed: readonly Deployed[]): string[] {
  const notes = deployed.flatMap(({ spec, held }) => {
    const names = (one: ServiceSpec) => backupSettingsOf(one).map((settings) => nameOfPlan(one, settings));
    const ended = (held ? names(held.spec) : [])
      .filter((name) => !deployed.some((one) => names(one.spec).includes(name)))
      .filter((name) => isAskedOnlyBy(state, name, deployed))
      .map((name) => `${name} gets no more backups; its repository stays`);
    const isSame = held?.spec.Labels?.[BACKUP_LABEL] === spec.Labels?.[BACKUP_LABEL];
    return [
      ...ended,
      ...backupSettingsOf(spec).flatMap((settings) => [
        ...(isSame ? [] : newNotes(state, nameOfPlan(spec, settings), settings)),
        ...gapNotes(spec, settings),
      ]),
    ];
  });
  return [...new Set(notes)];
}

const isAskedOnlyBy = (state: State, name: string, deployed: readonly Deployed[]): boolean =>
  backupPlans(state)
    .find((plan) => plan.name === name)
    ?.members.every(({ service }) => deployed.some(({ held }) => held === service)) ?? true;

const newNotes = (state: State, name: string, { to, password, volume }: BackupSettings): string[] => [
  `\`shoal backups run ${name}\` tries the backup now. Keep a copy of the secret ${password} outside of this mesh: nothing can be restored without it`,
  ...(kindOfAddress(to) === 'folder'
    ? [
        `the backups of ${name} go to ${to} on the host of the data: unless that is a mounted share, they are lost with it`,
      ]
    : []),
  ...(volume === undefined && presentHosts(state).some((host) => !isOperator(state, host))
    ? [
        `a worker that has a volume of ${name}, or its standby, gets the password of its backups, which hold all secrets of the stack`,
      ]
    : []),
];

const gapNotes = (spec: ServiceSpec, { volume, exclude = [] }: BackupSettings): string[] =>
  (volume === undefined ? mountedBy(spec) : []).flatMap((source) => {
    const why = !exclude.includes(source) && whyLeftOut({ spec }, source);
    return why ? `backups leave out ${source}, since ${why}` : [];
  });
