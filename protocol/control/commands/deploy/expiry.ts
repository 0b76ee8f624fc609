/**
 * Records the volumes that a stack creates for a deployer or with `--expires`, and renews its expiry
 * (rules A8, A9).
 */

import type { DeployResult } from '../../../base/contract/results.ts';
import { restrictedUser } from '../../../base/formats/rights.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { deleteObject, loadObject, loadObjects, saveObject } from '../../../model/objects/store.ts';
import {
  MAX_CREATED_VOLUMES,
  type StackVolumesAndExpiry,
  stackVolumesAndExpiryType,
} from '../../../model/objects/types/stack-volumes.ts';
import { scheduleNow } from '../../../model/schedules/ticks.ts';
import { stackServices } from '../../../model/services/find.ts';
import { isOneOff } from '../../../model/services/parts.ts';
import { isNewVolume, plainNamedVolumesOf, unrecordedVolumesFound } from '../../../model/volumes/fresh.ts';
import { isVolumeOfSource } from '../../../model/volumes/of-slot.ts';
import { specsChangedBy } from '../../../model/volumes/search.ts';
import { utcMinuteText } from '../../../views/queries/domains.ts';
import { addNotes } from '../../notes/findings.ts';

const NONE: StackVolumesAndExpiry = { volumes: [], expiry: null };

/** Returns how long the stack lives from now on; null: for ever. */
function lifetimeOf(
  state: State,
  command: Command,
  stack: string,
  { expiry }: StackVolumesAndExpiry,
): number | null {
  if (command.command !== 'deploy') return expiry?.forMs ?? null;
  if (command.expiresMs !== undefined) return command.expiresMs;
  // A new stack inherits no expiry from a removed one of its name.
  return command.exact || stackServices(state, stack).length === 0 ? null : (expiry?.forMs ?? null);
}

/** The record holds at most `MAX_CREATED_VOLUMES`. Further volumes are never deleted automatically. */
export function storeCreatedVolumes(
  state: State,
  stack: string,
  { volumes, expiry }: StackVolumesAndExpiry,
): void {
  const value = { volumes: volumes.slice(0, MAX_CREATED_VOLUMES), expiry };
  if (value.volumes.length === 0 && !value.expiry) deleteObject(state, stackVolumesAndExpiryType, stack);
  else saveObject(state, stackVolumesAndExpiryType, stack, value);
}

/**
 * A restore or an operator has chosen this volume's data. So it leaves the record of the stack that created
 * it, and that stack no longer expires.
 */
function keepStackOf(state: State, volume: string): void {
  for (const { name, value } of loadObjects(state, stackVolumesAndExpiryType))
    if (value?.volumes.some((source) => isVolumeOfSource(source, volume)))
      storeCreatedVolumes(state, name, {
        volumes: value.volumes.filter((source) => !isVolumeOfSource(source, volume)),
        expiry: null,
      });
}

/** Call this before a command. Returns the function that writes the record afterwards. */
export function prepareCreatedVolumesRecord(state: State, command: Command): (answer: unknown) => void {
  if (command.command === 'useVolume') return () => keepStackOf(state, command.volume);
  const isDeploy = command.command === 'deploy';
  const findings =
    isDeploy || command.command === 'scale' || command.command === 'update' ? command.volumes : undefined;
  const specs = specsChangedBy(state, command);
  const stacks = Map.groupBy(
    specs,
    ({ Labels }) => (isDeploy ? command.stack : null) ?? Labels?.[STACK_LABEL],
  );
  const records = [...stacks].flatMap(([stack, own]) => {
    if (stack === undefined) return [];
    const held = loadObject(state, stackVolumesAndExpiryType, stack) ?? NONE;
    // A one-off command may create a volume of its stack, but renews no expiry.
    const renews = isDeploy && !own.every((spec) => isOneOff({ spec }));
    const forMs = renews ? lifetimeOf(state, command, stack, held) : (held.expiry?.forMs ?? null);
    const created = forMs !== null || restrictedUser(command.user) ? own.flatMap(plainNamedVolumesOf) : [];
    // A volume that was created without the flag must not expire with a later stack of this name.
    const kept = forMs !== null && !held.expiry ? [] : held.volumes;
    const volumes = [
      ...new Set([...kept, ...created.filter((one) => isNewVolume(state, findings, one))]),
    ].filter((source) => !unrecordedVolumesFound(findings).some((name) => isVolumeOfSource(source, name)));
    const expiry =
      renews && forMs !== null ? { at: scheduleNow(state) + forMs, forMs } : renews ? null : held.expiry;
    return { stack, held, renews, value: { volumes, expiry } };
  });
  return (answer) => {
    for (const { stack, held, renews, value } of records) {
      storeCreatedVolumes(state, stack, value);
      const [first] = renews && (value.expiry || held.expiry) ? (answer as DeployResult[]) : [];
      const note = value.expiry
        ? `${stack} and the volumes that it has created are deleted on ${utcMinuteText(value.expiry.at)}, unless it is deployed again; \`--expires never\` keeps it`
        : `${stack} no longer expires`;
      addNotes(first, 'expires', [note], { stack });
    }
  };
}
