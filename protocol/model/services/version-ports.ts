/** Reads from the history which ports and domains a version had (rule E3). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { DEFAULT_PORT_LABEL, DOMAINS_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { stampedAt } from '../../base/time.ts';
import { sameValue } from '../../base/wire/same.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { labelGroup } from '../../rows/records/label.ts';
import { formerVersions, withMade } from './history.ts';
import { PRIVATE_DOMAINS_GROUP } from './private.ts';
import { GROUPS, type Service } from './read.ts';
import { releaseSettings, withSettings } from './release-settings.ts';
import { groupRow } from './rows.ts';

/** The settings that name container ports, each with the field groups that store it. */
const PORT_SETTINGS = Object.entries({
  Ports: [GROUPS.endpoint],
  [labelGroup(DOMAINS_LABEL)]: [labelGroup(DOMAINS_LABEL), PRIVATE_DOMAINS_GROUP],
  [labelGroup(DEFAULT_PORT_LABEL)]: [labelGroup(DEFAULT_PORT_LABEL)],
});

/** Returns the specification with the ports and domains of this generation. */
export function specWithOwnPorts({ table }: State, service: Service, generation: Generation): ServiceSpec {
  const { id, spec, back, fallback } = service;
  const isWanted = generation === service.generation || service.alike.includes(generation);
  if (isWanted && !back) return spec;
  const former = fallback?.generations.includes(generation) ? [fallback] : undefined;
  const version = isWanted
    ? back?.version
    : (former ?? formerVersions(table, id)).find(({ generations }) => generations.includes(generation));
  if (!version?.settings) return spec;
  const present = releaseSettings(spec);
  const own = { ...present };
  for (const [key, groups] of PORT_SETTINGS) {
    // An automatic rollback leaves the settings of the failed release. Later ones are meant for the running version.
    const writtenAt = Math.max(...groups.map((group) => groupRow(table, id, group)?.row.hlc ?? 0));
    if (!isWanted || writtenAt <= stampedAt(service.generation)) own[key] = version.settings[key];
  }
  const made = isWanted ? spec : withMade(spec, version);
  return PORT_SETTINGS.every(([key]) => sameValue(own[key], present[key])) ? made : withSettings(made, own);
}
