/**
 * Finds volumes whose data is on no host or on several, by the hosts' answers just before the command
 * (rules D3, D20).
 */

import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import { isBindPath } from '../../base/formats/folder.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shellQuote, shoalCommand } from '../../base/text/shell-word.ts';
import { sortedNames } from '../../membership/verdict/view.ts';
import { hostsWithData, type VolumeFindings } from '../../model/volumes/search.ts';
import type { Change, GuardFault } from './change.ts';

export function volumeSearchGuard(state: State, { facts }: Change): GuardFault[] {
  const volumes = facts?.volumes;
  const fault = volumes && (absentFault(state, volumes) ?? severalFault(state, volumes));
  return fault ? [fault] : [];
}

/**
 * Finds an `external` volume that no host has, which Compose refuses too. A misspelt name would start a
 * database empty.
 */
function absentFault(state: State, { absent = [], silent }: VolumeFindings): Failure | null {
  const [name] = absent;
  if (name === undefined) return null;
  const hosts = sortedNames(state, silent);
  const unsure = hosts.length > 0 ? ` that answered (${hosts.join(', ')} did not)` : '';
  return failure(
    'BAD_SPEC',
    `external volume ${name} does not exist on any host${unsure}: correct its name, or run \`docker volume create ${shellQuote(name)}\` on a host to start empty`,
  );
}

/**
 * Finds a volume that several hosts have: only the operator can tell which data counts.
 * For a bind mount, the folder on the host that gets the command counts, unless it is empty and another one
 * is not.
 */
function severalFault(state: State, facts: VolumeFindings): Failure | null {
  const isOwnFolder = (name: string, hosts: HostId[]): boolean => {
    const filled = hostsWithData(facts, name);
    return isBindPath(name) && (filled.length > 0 ? filled : hosts).includes(state.self);
  };
  const [several] = Object.entries(facts.found).filter(
    ([name, hosts]) => hosts.length > 1 && !isOwnFolder(name, hosts),
  );
  if (!several) return null;
  const [name, hosts] = several;
  const namesOf = (some: HostId[]): string[] => sortedNames(state, some);
  const filled = namesOf(hostsWithData(facts, name));
  const empty = namesOf(facts.empty?.[name] ?? []);
  const what = `${isBindPath(name) ? 'bind mount' : 'volume'} ${name} exists on ${namesOf(hosts).join(' and ')}`;
  const but = empty.length > 0 && filled.length > 0 ? `, and is empty on ${empty.join(' and ')}` : '';
  const ways = (filled.length > 0 ? filled : empty).map(
    (host) => `\`${shoalCommand('volume', 'use', name, host)}\``,
  );
  return failure('BAD_REQUEST', `${what}${but}: choose one with ${ways.join(' or ')}, then try again`);
}
