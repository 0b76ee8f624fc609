/** Reads `x-shoal` of a service: settings that only shoal knows. */
import { ENGINE_SOCKET_LABEL } from '../../../protocol/contract/spec.ts';
import type { ServiceDraft } from '../draft.ts';
import { readFlag, within } from '../read/values.ts';
import { note } from '../report.ts';
import { addOption, honoured, type Key } from './key.ts';

const SETTING = 'engine-socket';
const PLACE = `ContainerSpec.Labels.${ENGINE_SOCKET_LABEL}`;
/** Extensions may hold anything, so an unknown setting is no mistake. */
const UNKNOWN = `no effect here: the settings of a service are ${SETTING} and rebalance`;

/** `x-shoal: engine-socket` is short for `x-shoal: {engine-socket: true}`. */
export const SERVICE_OWN: Key<ServiceDraft> = honoured((value, draft, scope) => {
  if (value.kind === 'scalar' && value.text === SETTING) return addOption(draft, PLACE, 'true');
  if (value.kind !== 'map' || value.entries.size === 0)
    return note(scope.report, value.at, scope.key, UNKNOWN);
  for (const [name, entry] of value.entries) {
    const inner = within(scope, name);
    if (name === SETTING) addOption(draft, PLACE, String(readFlag(entry.value, inner) ?? false));
    else if (name === 'rebalance') draft.rebalance = readFlag(entry.value, inner) ?? false;
    else note(scope.report, entry.keyAt, inner.key, UNKNOWN);
  }
});
