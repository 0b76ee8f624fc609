/** Reads `volumes` of the file: the named volumes that its services share. */

import type { StandbySettings } from '../../../protocol/base/contract/standby.ts';
import { VOLUME_NAME_PATTERN } from '../../../protocol/base/formats/spec.ts';
import { fillSlotTemplate, mountTemplateFault } from '../../../protocol/base/formats/templates.ts';
import { parseMillis } from '../../base/text/duration.ts';
import type { ProjectDraft, VolumeDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import {
  isMap,
  isNull,
  readChoice,
  readCount,
  readFlag,
  readLabels,
  readParsed,
  readText,
  reject,
  type Scope,
  withDefinition,
} from '../read/values.ts';
import { readBackup } from './backup.ts';
import { readExternal } from './external.ts';
import { field, honoured, type Key, type Keys, readKeys } from './key.ts';

const readName = (value: Value, scope: Scope): string | undefined => {
  const fault = value.kind === 'scalar' ? mountTemplateFault(value.text) : undefined;
  if (fault !== undefined) return reject(value, scope, fault);
  return readParsed(value, scope, "the name of a volume: letters, digits, '_', '.' or '-'", (text) =>
    VOLUME_NAME_PATTERN.test(fillSlotTemplate(text, '1')) ? text : undefined,
  );
};

const setting = <Name extends keyof StandbySettings>(
  name: Name,
  read: (value: Value, scope: Scope) => StandbySettings[Name] | undefined,
): Key<VolumeDraft> =>
  honoured((value, draft, scope) => {
    const result = read(value, scope);
    if (result !== undefined) draft.standby = { ...draft.standby, [name]: result, at: value.at };
  });

const readTime = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'a duration with its unit, such as 30s, 5m or 1h', parseMillis);

const failover: Key<VolumeDraft> = honoured((value, draft, scope) => {
  const choice = readChoice(value, scope, ['manual', 'auto', 'fenced', 'unfenced']);
  if (choice)
    draft.standby = {
      ...draft.standby,
      isAuto: choice !== 'manual',
      isFenced: choice === 'auto' || choice === 'fenced',
      at: value.at,
    };
});

/**
 * Reads the settings of standby copies in `x-shoal` of a volume. `resolve/volumes.ts` checks them once all
 * files are merged.
 */
const STANDBY_SETTINGS: Keys<VolumeDraft> = {
  copies: setting('copies', readCount),
  every: setting('everyMs', readTime),
  failover,
  after: setting('afterMs', readTime),
  max_age: setting('maxAgeMs', readTime),
  max_pause: setting('maxPauseMs', readTime),
};

/** Settings that only shoal knows. */
const OWN_KEYS: Keys<VolumeDraft> = {
  backup: field('backup', readBackup),
  same_host: field('isOnSameHost', readFlag),
  shared: field('isShared', readFlag),
  ...STANDBY_SETTINGS,
};

export const VOLUME_KEYS: Keys<VolumeDraft> = {
  driver: field('driver', readText),
  driver_opts: field('options', readLabels),
  external: readExternal,
  labels: field('labels', readLabels),
  name: field('name', readName),
  'x-shoal': honoured((value, draft, scope) => readKeys(OWN_KEYS, value, draft, scope)),
};

export const TOP_VOLUMES: Key<ProjectDraft> = honoured((value, draft, scope) => {
  if (!isMap(value, scope, 'a map of volumes')) return;
  draft.volumes = new Map();
  for (const [name, { value: inner }] of value.entries) {
    const volume: VolumeDraft = { folder: scope.folder };
    const definition = withDefinition(scope, name);
    if (!isNull(inner)) readKeys(VOLUME_KEYS, inner, volume, definition);
    if (volume.external && (volume.driver ?? volume.options ?? volume.labels) !== undefined)
      reject(inner, definition, 'remove driver, driver_opts and labels: an external volume already exists');
    draft.volumes.set(name, volume);
  }
});
