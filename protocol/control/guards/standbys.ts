/** Finds standby copies that no failover could ever use (rule F1). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import { STANDBY_LABEL } from '../../base/formats/labels.ts';
import { readStandbyLabels } from '../../base/formats/standby.ts';
import { isGlobal } from '../../model/services/read.ts';
import { volumeDrivers, volumeSources } from '../../model/volumes/of-slot.ts';
import type { ChangeGuard } from './change.ts';
import { faultsPerService } from './change.ts';

export const standbysGuard: ChangeGuard = (_state, change) =>
  faultsPerService(change, ({ spec }) => faultOf(spec));

function faultOf(spec: ServiceSpec): string | null {
  // Docker's clients may send null for no labels.
  const asked = readStandbyLabels(spec.Labels ?? {});
  if (typeof asked === 'string') return asked;
  const [first] = asked.keys();
  if (first === undefined) return null;
  if (isGlobal(spec))
    return `a global service has ${first} on each host, so it cannot fail over to a standby: remove \`copies\`, or use replicas`;
  const made = volumeDrivers(spec);
  const [driven] =
    made.find(([name, driver]) => driver && (asked.has(name) || volumeSources(spec).includes(name))) ?? [];
  if (driven !== undefined)
    return `${driven} has a driver or driver options, so its task could not fail over to a standby: make it a plain volume, or remove \`copies\``;
  const folder = volumeSources(spec).find(isBindPath);
  if (folder !== undefined)
    return `bind mount ${folder} cannot have a standby, so its task could not fail over: make it a volume or read-only, or remove \`copies\``;
  const unknown = [...asked.keys()].find((name) => !volumeSources(spec).includes(name));
  return unknown === undefined
    ? null
    : `label ${STANDBY_LABEL} lists ${unknown}, which is not one of its volumes`;
}
