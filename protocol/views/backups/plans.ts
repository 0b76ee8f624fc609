/** Finds the stacks and volumes that have backups on a schedule. */

import { isOneOff } from '../../auction/placement/one-off.ts';
import type { BackupSettings, Repository } from '../../base/contract/backups.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import { withSlot } from '../../base/formats/templates.ts';
import { hash32 } from '../../base/random.ts';
import type { State } from '../../base/state.ts';
import { read } from '../../model/objects/store.ts';
import { secret } from '../../model/objects/types/secret.ts';
import { backupSettingsOf } from '../../model/services/backups.ts';
import type { Service } from '../../model/services/read.ts';

export interface BackupPlan {
  /** name of the stack or volume */
  name: string;
  /** Another address gives another id, since a success at the former address says nothing about the new one. */
  id: string;
  kind: 'stack' | 'volume';
  stack: string | null;
  settings: BackupSettings;
  /** the services whose labels ask for it, each with its own commands */
  members: { service: Service; settings: BackupSettings }[];
}

export const nameOfPlan = (spec: ServiceSpec, { volume }: BackupSettings): string =>
  volume === undefined ? (spec.Labels?.[STACK_LABEL] ?? spec.Name) : withSlot(volume, 'N');

/** The settings that all services of a backup have in common. */
export const sharedText = ({ before: _, after: __, ...shared }: BackupSettings): string =>
  JSON.stringify(shared);

/** A service that a deploy has left over keeps its former label. So the settings of most services count, and then the newest. */
function leaderOf(members: BackupPlan['members']): BackupPlan['members'][number] {
  const newestFirst = members.toSorted(
    ({ service: a }, { service: b }) => b.updatedAt - a.updatedAt || (a.id < b.id ? -1 : 1),
  );
  const alike = [...Map.groupBy(newestFirst, ({ settings }) => sharedText(settings)).values()];
  return alike.reduce((most, one) => (one.length > most.length ? one : most))[0]!;
}

export function backupPlans({ services }: State): BackupPlan[] {
  const all: BackupPlan['members'] = [];
  for (const service of services.values())
    for (const settings of backupSettingsOf(service.spec)) all.push({ service, settings });
  return [...Map.groupBy(all, ({ service, settings }) => nameOfPlan(service.spec, settings))]
    .map(([name, members]): BackupPlan => {
      const { service, settings } = leaderOf(members);
      const kind = settings.volume === undefined ? 'stack' : 'volume';
      return { name, id: `${kind} ${hash32(settings.to)}`, kind, stack: service.stack, settings, members };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Returns the services whose volumes a backup covers. */
export const servicesOfPlan = ({ services }: State, { kind, stack, members }: BackupPlan): Service[] =>
  kind === 'stack' && stack !== null
    ? [...services.values()].filter((one) => one.stack === stack && !isOneOff(one))
    : members.map(({ service }) => service);

/** Returns the newest content of a secret. Throws one line if it is missing or no text. */
function secretText(state: State, name: string): string {
  const held = read(state, secret, name);
  if (!held)
    throw new Error(`the secret ${name} is missing: create it with \`shoal secret set ${name} FILE\``);
  try {
    return decodeURIComponent(
      Array.from(held.bytes, (byte) => `%${byte.toString(16).padStart(2, '0')}`).join(''),
    );
  } catch {
    throw new Error(`the secret ${name} must be text in UTF-8`);
  }
}

/** Reads the secrets of a plan, which only an operator host can. Returns one line if that fails. */
export function repositoryOf(state: State, { settings }: BackupPlan): Repository | string {
  const { to, image, password, credentials } = settings;
  try {
    const access = credentials === undefined ? null : secretText(state, credentials);
    return { to, image, password: secretText(state, password), credentials: access };
  } catch (error) {
    return (error as Error).message;
  }
}
