/** Decides which hosts may read a secret, and passes its key on to new hosts (rule S1). */

import { isDomainKind, titleOf } from '../contract/files.ts';
import type { HostId } from '../identity.ts';
import { hasProxy, knowsDomains } from '../membership/proxies.ts';
import { hostBody, hostState, knownHosts } from '../membership/view.ts';
import { hash32 } from '../random.ts';
import { describeHost } from '../services/constraints/describe.ts';
import { isMet, parseConstraint } from '../services/constraints/parse.ts';
import type { Service } from '../services/read.ts';
import { beginCommand } from '../services/write.ts';
import type { State } from '../state.ts';
import { isSecret } from './content.ts';
import { hasKey, openKey, writeKeys } from './keys.ts';
import { usesOf } from './uses.ts';
import { readVersion, type Version, versions } from './versions.ts';

/**
 * Returns the hosts that may read a version. Operator hosts read all secrets, and all hosts read registry
 * logins. A worker reads only the secrets that its tasks or its proxy may need.
 */
export const readersOf = (state: State, version: Pick<Version, 'id' | 'kind'>): HostId[] =>
  knownHosts(state).filter(
    (host) =>
      hostState(state, host) !== 'left' &&
      (version.kind === 'login' || isOperator(state, host) || mayNeed(state, host, version)),
  );

export const isOperator = (state: State, host: HostId): boolean =>
  state.gossip.members.get(host)?.role === 'operator';

const mayNeed = (state: State, host: HostId, { id, kind }: Pick<Version, 'id' | 'kind'>): boolean =>
  kind === 'certificate' || kind === 'order'
    ? hasProxy(state, host)
    : [...state.services.values()].some(
        (service) =>
          usesOf(service.spec).some((use) => use.id === id) && meetsConstraints(state, host, service),
      );

function meetsConstraints(state: State, host: HostId, { constraints }: Service): boolean {
  const described = describeHost(state, host);
  return constraints.every((text) => {
    const parsed = parseConstraint(text);
    return !('why' in parsed) && isMet(parsed, described);
  });
}

/**
 * Names of the secrets and logins that `host` could read. Anybody with that host's disk can read them too.
 */
export const secretsOf = (state: State, host: HostId): string[] =>
  [
    ...new Set(
      versions(state.table).flatMap((version) => (hasKey(state, version.id, host) ? titleOf(version) : [])),
    ),
  ].sort();

/** Returns why this host cannot have the files of a service, or null. */
export function whyUnreadable(state: State, { spec }: Service, host: HostId): string | null {
  for (const { kind, name, id } of usesOf(spec)) {
    if (!readVersion(state.table, id))
      return `${kind} ${name} is missing: run \`shoal ${kind} set ${name}\`, or deploy its stack again`;
    if (kind === 'secret' && !hasKey(state, id, host)) return `it has no key for secret ${name} yet`;
  }
  return null;
}

/**
 * Passes keys on to hosts that lack them. Only one of the hosts with the key does that. A removed host gets
 * no key, and a host with a new identity counts as a new host. Called once a second.
 */
export function shareKeys(state: State): void {
  if (state.commands.readOnly !== null) return;
  for (const version of versions(state.table)) {
    const isAble = (host: HostId): boolean =>
      hasKey(state, version.id, host) && (!isDomainKind(version.kind) || knowsDomains(state, host));
    if (!isSecret(version) || keeperOf(state, isAble) !== state.self) continue;
    const missing = readersOf(state, version).filter((host) => !hasKey(state, version.id, host));
    const key = missing.length > 0 ? openKey(state, version.id) : null;
    if (!key) continue;
    beginCommand(state);
    writeKeys(state, version.id, key, missing);
  }
}

/**
 * Chooses the operator host that maintains a file: one host is enough, and two do no harm. `isAble`: whether
 * a host could do the work.
 */
export function keeperOf(state: State, isAble: (host: HostId) => boolean = () => true): HostId | undefined {
  const weigh = (host: HostId): number => hash32(`files^${host}`);
  return knownHosts(state)
    .filter((host) => hostState(state, host) === 'alive' && isOperator(state, host))
    .filter((host) => hostBody(state, host)?.meets?.includes('secrets') && isAble(host))
    .reduce<HostId | undefined>((a, b) => (a === undefined || weigh(b) > weigh(a) ? b : a), undefined);
}
