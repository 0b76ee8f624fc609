/** The keys at the top of a compose file. */

import { SITE_NAME_PATTERN, SITE_NAME_SYNTAX } from '../../../protocol/base/formats/site-name.ts';
import { isReservedDnsName } from '../../../protocol/base/formats/stack-name.ts';
import { nearestName } from '../../../protocol/base/text/nearest.ts';
import type { ProjectDraft, ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, isMap, isNull, readParsed, type Scope, withDefinition } from '../read/values.ts';
import { problem } from '../report.ts';
import { readBackup } from './backup.ts';
import { readDrill } from './drill.ts';
import { topFiles } from './files.ts';
import { field, honoured, type Keys, needless, readKeys, refused, reportIgnored, settingsIn } from './key.ts';
import { TOP_NETWORKS } from './networks.ts';
import { SERVICE_KEYS } from './service.ts';
import { TOP_VOLUMES } from './volumes.ts';

const STACK_NAME = /^[a-z0-9][a-z0-9_-]*$/;

const readServices = (value: Value, draft: ProjectDraft, scope: Scope): void => {
  if (!isMap(value, scope, 'a map of services')) return;
  for (const [name, entry] of value.entries) {
    if (name.startsWith('x-')) continue;
    const inner = withDefinition(scope, name);
    if (entry.value.kind !== 'map' && !isNull(entry.value)) {
      if (Object.hasOwn(SERVICE_KEYS, name))
        problem(
          scope.report,
          entry.keyAt,
          inner.key,
          `'${name}' belongs inside a service: indent it further`,
        );
      else expected(entry.value, inner, 'a map with the keys of the service');
      continue;
    }
    if (!/^[a-zA-Z0-9]([a-zA-Z0-9._-]*[a-zA-Z0-9])?$/.test(name) || name.includes('..')) {
      problem(
        scope.report,
        entry.keyAt,
        inner.key,
        'expected a name of letters and digits, with -, _ and . between them',
      );
    } else if (isReservedDnsName(name)) {
      problem(scope.report, entry.keyAt, inner.key, `the name '${name}' is reserved in DNS; choose another`);
    }
    const service: ServiceDraft = { at: entry.keyAt };
    readKeys(SERVICE_KEYS, entry.value, service, inner);
    draft.services.set(name, service);
  }
};

/** Settings that only shoal knows. */
const OWN_KEYS: Keys<ProjectDraft> = {
  backup: field('backup', readBackup),
  drill: field('drill', readDrill),
  site: field('site', (value, scope) =>
    readParsed(value, scope, SITE_NAME_SYNTAX, (text) => SITE_NAME_PATTERN.exec(text)?.[0]),
  ),
};

export const TOP_KEYS: Keys<ProjectDraft> = {
  version: needless('every version of the format is read the same way'),
  // `load.ts` has used the name already, since variables may ask for it.
  name: honoured((value, _, scope) => {
    const parse = (text: string): string | undefined => (STACK_NAME.test(text) ? text : undefined);
    readParsed(value, scope, 'a name of lowercase letters, digits, - and _', parse);
  }),
  services: honoured(readServices),
  // `merge/layers.ts` has read these files already.
  include: honoured(() => {}),
  jobs: refused('move the job to `services`, and set `x-shoal.schedule` to run it on a schedule'),
  models: refused('run the model as a service with its own image'),
  networks: TOP_NETWORKS,
  volumes: TOP_VOLUMES,
  secrets: topFiles('secret'),
  configs: topFiles('config'),
  // Files use this key for anchors too, so only the settings are read.
  'x-shoal': honoured((value, draft, scope) => {
    const entries = value.kind === 'map' ? [...value.entries] : [];
    const own = entries.filter(([name]) => nearestName(name, Object.keys(OWN_KEYS)) !== undefined);
    if (value.kind === 'map') readKeys(OWN_KEYS, { ...value, entries: new Map(own) }, draft, scope);
    if (own.length === 0 || own.length < entries.length)
      reportIgnored(
        settingsIn(value).filter((name) => own.every(([known]) => known !== name)),
        value.at,
        scope,
        'no effect here: the only settings of a stack are backup, drill and site',
      );
  }),
};
