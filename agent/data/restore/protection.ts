/**
 * Gives the services of a backup the protection that their volumes and their stack have now (rule G11). Pure.
 */

import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { labelsOfClass } from '../../../protocol/base/formats/label-classes.ts';
import * as label from '../../../protocol/base/formats/labels.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import { backupSettingsOf } from '../../../protocol/model/services/backups.ts';
import { hasJobMode, isGlobal } from '../../../protocol/model/services/read.ts';
import { withSpecLabels } from '../../../protocol/model/services/write.ts';
import { dataMountsOf } from '../../../protocol/views/backups/contents.ts';

/** These labels have one entry for each volume, in which `nameEnd` follows the volume's name. */
const OF_VOLUMES: Record<string, { separator: string; nameEnd: string }> = {
  [label.STANDBY_LABEL]: { separator: ';', nameEnd: ':' },
  [label.FENCED_LABEL]: { separator: ',', nameEnd: ',' },
  [label.MAX_SYNC_PAUSE_LABEL]: { separator: ',', nameEnd: '=' },
};
const OF_STACK: string[] = [label.DRILL_SETTINGS_LABEL, label.STACK_SITE_LABEL];
const OF_ACCESS: string[] = [label.DOMAIN_ACCESS_LABEL, label.EFFECTIVE_ACCESS_LABEL];

interface Services {
  saved: ServiceSpec;
  /** the same service as it is now, perhaps under another name */
  held: ServiceSpec | undefined;
  present: readonly ServiceSpec[];
  after: readonly ServiceSpec[];
}

const mounts = (spec: ServiceSpec, volume: string): boolean => dataMountsOf(spec).includes(volume);

/** Lists the services whose settings apply to a volume, in order of precedence. */
function holdersOf({ saved, held, present, after }: Services, volume: string): ServiceSpec[] {
  const users = present.filter((one) => mounts(one, volume));
  if (users.length === 0) return [saved];
  if (!held || !users.includes(held)) return users;
  const leaving = users.filter(({ Name }) => !after.some((one) => one.Name === Name && mounts(one, volume)));
  return [held, ...leaving];
}

/**
 * Collects the entries for the volumes of the saved service. Entries that the service has now keep their
 * order.
 */
function ofVolumes<Entry>(
  services: Services,
  entriesOf: (spec: ServiceSpec) => readonly Entry[],
  volumeOf: (entry: Entry) => string | undefined,
): Entry[] {
  const { saved, held = saved } = services;
  const volumes = new Set([...entriesOf(held).flatMap((one) => volumeOf(one) ?? []), ...dataMountsOf(saved)]);
  return [...volumes].flatMap((volume) => {
    if (!mounts(saved, volume) || isGlobal(saved)) return [];
    const entries = holdersOf(services, volume).flatMap(entriesOf);
    return entries.filter((one) => volumeOf(one) === volume).slice(0, 1);
  });
}

/** The commands of a backup run in the tasks of one service, so no other service gets them. */
function backupLabel(services: Services): string | undefined {
  const { saved, held, present } = services;
  const canRunCommands = !hasJobMode(saved) && dataMountsOf(saved).length > 0;
  const settingsOf = (spec: ServiceSpec) =>
    canRunCommands && (spec === held || spec === saved)
      ? backupSettingsOf(spec)
      : backupSettingsOf(spec).map((one) => ({ ...one, before: undefined, after: undefined }));
  const ofStack = (held ? [held] : present).flatMap(settingsOf).filter(({ volume }) => volume === undefined);
  const all = [...ofStack.slice(0, 1), ...ofVolumes(services, settingsOf, ({ volume }) => volume)];
  if (held && sameValue(all, backupSettingsOf(held))) return held.Labels?.[label.BACKUP_LABEL];
  return all.length > 0 ? JSON.stringify(all) : undefined;
}

function presentValue(services: Services, key: string): string | undefined {
  const { saved, held, present } = services;
  if (key === label.BACKUP_LABEL) return backupLabel(services);
  if (OF_STACK.includes(key)) return (held ?? present.find(({ Labels }) => Labels?.[key]))?.Labels?.[key];
  // If nobody has decided on access since, a private domain of the backup must not come back open.
  if (OF_ACCESS.includes(key) && !OF_ACCESS.some((one) => held?.Labels?.[one])) return saved.Labels?.[key];
  const form = OF_VOLUMES[key];
  if (!form) return (held ?? saved).Labels?.[key];
  const entries = ofVolumes(
    services,
    ({ Labels }) => Labels?.[key]?.split(form.separator) ?? [],
    (entry) => entry.split(form.nameEnd)[0]?.trim(),
  );
  return entries.join(form.separator) || undefined;
}

/** A renamed service has the same domains, or the same volumes. */
function isAlike(one: ServiceSpec, other: ServiceSpec): boolean {
  const domains = one.Labels?.[label.DOMAINS_LABEL];
  if (domains !== undefined && domains === other.Labels?.[label.DOMAINS_LABEL]) return true;
  return dataMountsOf(one).length > 0 && sameValue(dataMountsOf(one).sort(), dataMountsOf(other).sort());
}

const missingFrom = (others: readonly ServiceSpec[], all: readonly ServiceSpec[]): ServiceSpec[] =>
  all.filter(({ Name }) => !others.some((one) => one.Name === Name));

/** `present` and `after` are the services of the stack now, and after the restore. */
export function withPresentProtection(
  saved: ServiceSpec,
  present: readonly ServiceSpec[],
  after: readonly ServiceSpec[],
): ServiceSpec {
  if (present.length === 0) return saved;
  const leaving = missingFrom(after, present).filter((one) => isAlike(saved, one));
  const coming = missingFrom(present, after).filter((one) => isAlike(saved, one));
  const renamed = leaving.length === 1 && coming.length === 1 ? leaving[0] : undefined;
  const held = present.find(({ Name }) => Name === saved.Name) ?? renamed;
  const keys = [...labelsOfClass('protection'), ...labelsOfClass('data-protection')];
  const services = { saved, held, present, after };
  return withSpecLabels(saved, Object.fromEntries(keys.map((key) => [key, presentValue(services, key)])));
}
