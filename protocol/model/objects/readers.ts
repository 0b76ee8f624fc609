/** Decides which hosts may read a sealed object, and passes its key on to new hosts (rule S1). */

import { titleOf } from '../../base/formats/files.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isTooOld } from '../../membership/verdict/level.ts';
import { responsibleFor } from '../../membership/verdict/responsible.ts';
import { hostState, knownHosts, presentHosts } from '../../membership/verdict/view.ts';
import { OBJECT_GROUP } from '../../rows/records/object.ts';
import { usesOf } from '../files/uses.ts';
import { confirmAdvice, unconfirmed } from '../services/constraints/confirmed.ts';
import type { Service } from '../services/read.ts';
import { beginCommand } from '../services/write.ts';
import { readVersion, versions } from './files/versions.ts';
import type { Held } from './formats/format.ts';
import { headersOf } from './headers.ts';
import { FILE_TYPES, TYPES } from './index.ts';
import { hasKey, openKey, writeKeys } from './keys.ts';
import type { ObjectType } from './type.ts';
import { stackFile } from './types/stack-file.ts';

/** Each host has a turn of this length to pass on the keys of a new type. */
const TURN_MS = 2_000;

/** Returns the hosts that may read an object: operator hosts, and the workers that its type names. */
export const readersOf = (state: State, { sealedFor }: ObjectType, id: string): HostId[] =>
  presentHosts(state).filter((host) => isOperator(state, host) || sealedFor?.(state, host, id));

export const isOperator = (state: State, host: HostId): boolean =>
  state.gossip.members.get(host)?.role === 'operator';

/** Returns the sealed objects of all types that have no older format. */
const sealedObjects = ({ table }: State): (Held & { type: ObjectType })[] =>
  TYPES.filter(({ sealedFor, format }) => sealedFor && !format).flatMap((type) =>
    headersOf(table, OBJECT_GROUP, type.type).map((held) => ({ ...held, type })),
  );

/** Names of the secrets, logins and other sealed objects that `host` could read. Anybody with that host's disk can read them too. */
export function secretsOf(state: State, host: HostId): string[] {
  const all = [
    ...versions(state.table).map((version) => ({ id: version.id, title: titleOf(version) })),
    // Leave out compose files: every host has their variables anyway, in the specifications.
    ...sealedObjects(state)
      .filter(({ type }) => type !== stackFile)
      .map(({ id, type, name }) => ({ id, title: `the ${type.type} ${name}` })),
  ];
  return [...new Set(all.flatMap(({ id, title }) => (hasKey(state, id, host) ? title : [])))].sort();
}

/** Returns why this host cannot have the files of a service, or null. */
export function whyUnreadable(state: State, { spec, constraints }: Service, host: HostId): string | null {
  for (const { kind, name, id } of usesOf(spec)) {
    if (!readVersion(state.table, id))
      return `${kind} ${name} is missing: run \`shoal ${kind} set ${name}\`, or deploy its stack again`;
    if (kind !== 'secret' || hasKey(state, id, host)) continue;
    const missing = isOperator(state, host) ? null : unconfirmed(state, host, constraints);
    return missing?.length
      ? `it is a worker and may not read secret ${name}, since ${confirmAdvice(state, host, missing)}`
      : `it has not received the key to decrypt secret ${name} yet`;
  }
  return null;
}

/**
 * Passes keys on to hosts that lack them. Only one of the hosts with the key does that. A removed host gets
 * no key, and a host with a new identity counts as a new host. Called once a second.
 */
export function shareKeys(state: State): void {
  if (state.commands.readOnly !== null) return;
  for (const { id, kind } of versions(state.table)) {
    const type = FILE_TYPES[kind];
    const isAble = (host: HostId): boolean => hasKey(state, id, host);
    if (type.sealedFor && maintainerOf(state, isAble) === state.self) shareKey(state, type, id);
  }
  // Hosts do not say which types they know. So they take turns, and a host that lacks the type only wastes its turn.
  const turn = Math.floor(state.wall / TURN_MS);
  for (const { id, type } of sealedObjects(state))
    if (maintainerOf(state, (host) => hasKey(state, id, host), `${turn} keys`) === state.self)
      shareKey(state, type, id);
}

function shareKey(state: State, type: ObjectType, id: string): void {
  const missing = readersOf(state, type, id).filter((host) => !hasKey(state, id, host));
  const key = missing.length > 0 ? openKey(state, id) : null;
  if (!key) return;
  beginCommand(state);
  writeKeys(state, id, key, missing);
}

/**
 * Chooses the operator host that maintains a file: one host is enough, and two do no harm. `isAble`: whether
 * a host could do the work.
 */
export function maintainerOf(
  state: State,
  isAble: (host: HostId) => boolean = () => true,
  duty = 'files',
): HostId | undefined {
  const able = knownHosts(state)
    .filter((host) => hostState(state, host) === 'alive' && isOperator(state, host))
    .filter((host) => !isTooOld(state, host) && isAble(host));
  return responsibleFor(duty, able);
}
