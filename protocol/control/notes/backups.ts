/** Writes the notes of a deploy about backups on a schedule. */

import type { BackupSettings } from '../../base/contract/backups.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { repositoryKind } from '../../base/formats/backups.ts';
import { BACKUP_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { presentHosts } from '../../membership/verdict/view.ts';
import { meshBackupOf } from '../../model/objects/mesh-backup.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { backupSettingsOf } from '../../model/services/backups.ts';
import { dataMountsOf, whyNotBackedUp } from '../../views/backups/contents.ts';
import { backupPlanName, backupPlans } from '../../views/backups/plans.ts';
import type { Change, ChangeStep } from '../guards/change.ts';

/** Tells what a new or changed backup lacks. The services are not stored yet. */
export function backupNotes(state: State, { services: deployed }: Change): string[] {
  const ending = meshBackupOf(state) ? 'no longer has a backup of its own' : 'is no longer backed up';
  return deployed.flatMap(({ spec, held }) => {
    const names = (one: ServiceSpec) =>
      backupSettingsOf(one).map((settings) => backupPlanName(one, settings));
    const ended = (held ? names(held.spec) : [])
      .filter((name) => !deployed.some((one) => names(one.spec).includes(name)))
      .filter((name) => isAskedOnlyBy(state, name, deployed))
      .map((name) => `${name} ${ending}; its repository is kept`);
    const isSame = held?.spec.Labels?.[BACKUP_LABEL] === spec.Labels?.[BACKUP_LABEL];
    return [
      ...ended,
      ...backupSettingsOf(spec).flatMap((settings) => [
        ...(isSame ? [] : newNotes(state, backupPlanName(spec, settings), settings)),
        ...gapNotes(spec, settings),
      ]),
    ];
  });
}

const isAskedOnlyBy = (state: State, name: string, deployed: readonly ChangeStep[]): boolean =>
  backupPlans(state)
    .find((plan) => plan.name === name)
    ?.members.every(({ service }) => deployed.some(({ held }) => held === service)) ?? true;

const newNotes = (state: State, name: string, { to, password, volume }: BackupSettings): string[] => [
  `run \`${shoalCommand('backups', 'run', name)}\` to make a backup now. Keep a copy of the secret ${password} outside of this mesh: nothing can be restored without it`,
  ...(repositoryKind(to) === 'folder'
    ? [
        `the backups of ${name} go to ${to} on the same host as the data: unless that folder is a mounted share, they are lost if that host is lost`,
      ]
    : []),
  ...(volume === undefined && presentHosts(state).some((host) => !isOperator(state, host))
    ? [
        `a worker that has a volume of ${name}, or a standby copy of one, gets the password for the stack's backups, which contain all secrets of the stack`,
      ]
    : []),
];

const gapNotes = (spec: ServiceSpec, { volume, exclude = [] }: BackupSettings): string[] =>
  (volume === undefined ? dataMountsOf(spec) : []).flatMap((source) => {
    const why = !exclude.includes(source) && whyNotBackedUp({ spec }, source);
    return why ? `backups omit ${source}, since ${why}` : [];
  });
