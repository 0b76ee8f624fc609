/** Adds, changes and removes users (rule A6). */

import type { Failure } from '../../../base/contract/errors.ts';
import type { User } from '../../../base/contract/rights.ts';
import type { NewUser, UserUpdate } from '../../../base/contract/users.ts';
import { failure } from '../../../base/failures/errors.ts';
import { cleanPath, isPathWithin } from '../../../base/formats/folder.ts';
import { isStackOfUser } from '../../../base/formats/rights.ts';
import { domainNameFault, isWildcardDomain, normalizeDomain } from '../../../base/formats/route.ts';
import { readSshKeys } from '../../../base/formats/ssh-keys.ts';
import { stackNameFault } from '../../../base/formats/stack-name.ts';
import type { State } from '../../../base/state.ts';
import { shortList } from '../../../base/text/few-of.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { emitEvent } from '../../../membership/verdict/mesh-event.ts';
import { deleteObject, loadObjects, saveObject } from '../../../model/objects/store.ts';
import { removedUserType, meshUserType as userType } from '../../../model/objects/types/user.ts';
import { knownUsers } from '../../../model/objects/users.ts';
import { scheduleNow } from '../../../model/schedules/ticks.ts';
import { networksOf } from '../../../model/services/attachments.ts';
import { notFound } from '../../../model/services/find.ts';
import { checkedMountsOf, hostPathOf } from '../../../model/services/options/mounts.ts';
import type { Service } from '../../../model/services/read.ts';
import { volumeSources } from '../../../model/volumes/of-slot.ts';
import { findAccessRule } from '../../../network/domains/access/rules.ts';
import { cloudflareDepthNotes } from '../../../network/domains/zones/deep-names.ts';
import { publicZoneOf } from '../../../network/domains/zones/zone.ts';
import { overlappingMount, whyAdminOnly } from '../../users/host-access.ts';
import { prepareUserDomainRules } from './user-domains.ts';

/**
 * Matches top-level folders, home folders and their hidden folders, and folders from which the system, Docker
 * or shoal run programs.
 */
const OF_SYSTEM =
  /^\/[^/]*$|^\/(?:s?bin|boot|dev|etc|lib\w*|nix|proc|root|run|snap|sys|usr|var\/(?!www\/)[^/]+|opt\/(?:shoal|containerd|cni))(?:\/|$)|^\/home\/[^/]+(?:$|\/\.)/;
const REMOVALS_KEPT = 100;

function mountFault(state: State, path: string, all: readonly string[]): string | null {
  if (!path.startsWith('/') || /[{\p{Cc}]/u.test(path))
    return 'use a path that starts with /, without a template';
  if (OF_SYSTEM.test(path))
    return 'this folder could grant root access: choose one such as /srv/shop/uploads';
  const other = overlappingMount(state, path) ?? all.find((one) => one !== path && isPathWithin(path, one));
  return other
    ? `${other} is mounted too, and a symbolic link in the outer folder could redirect the inner one: choose a separate folder`
    : null;
}

function faultOf(state: State, { role, stacks, domains, access, mounts }: User): string | null {
  if (role === 'admin' && stacks.length > 0)
    return 'an admin has access to all stacks: omit --stack, or use --role deploy';
  if (role === 'deploy' && stacks.length === 0)
    return 'a deployer needs at least one stack: specify each with --stack';
  if (role !== 'deploy' && domains.length + mounts.length > 0)
    return '--domain and --mount are for --role deploy';
  if (access !== null && domains.length === 0)
    return '--access sets the access rule for the domains given with --domain: add --domain too';
  const rule = access === null ? null : findAccessRule(state, access);
  const faults = (flag: string, all: string[], fault: (one: string) => string | null | undefined) =>
    all.flatMap((one) => (fault(one) ? `${flag} ${one}: ${fault(one)}` : []));
  const patternFault = (one: string) =>
    one === '*' && role !== 'read'
      ? 'that would match every stack: list them, or use --role admin'
      : stackNameFault(one.replace(/\*$/, 'x'));
  return (
    [
      ...faults('--stack', stacks, patternFault),
      ...faults('--domain', domains, domainNameFault),
      ...faults('--mount', mounts, (path) => mountFault(state, path, mounts)),
    ][0] ?? (typeof rule === 'string' ? rule : null)
  );
}

/** Names the services that a deployer cannot change, and what its own services share with those. */
function notesOn(state: State, user: User): string[] {
  const all = [...state.services.values()];
  const own = all.filter((one) => whyAdminOnly(state, user, one) === null);
  const thingsOf = (one: Service): string[] => [
    ...[
      ...volumeSources(one.spec),
      ...checkedMountsOf(one.spec.TaskTemplate).flatMap((mount) => hostPathOf(mount) ?? []),
    ],
    ...networksOf(one).map((name) => `the network ${name}`),
  ];
  const reached = [...user.mounts, ...own.flatMap(thingsOf)].filter((one) => !one.startsWith('/etc/'));
  const others = all.filter((one) => !own.includes(one));
  return [
    ...others.flatMap((one) =>
      isStackOfUser(user, one.stack)
        ? `${user.name} cannot change ${one.name}, since it ${whyAdminOnly(state, user, one)}`
        : [],
    ),
    ...others.flatMap((one) => {
      const shared = [...new Set(thingsOf(one).filter((thing) => reached.includes(thing)))];
      return shared.length > 0
        ? `${user.name} can reach ${one.name} through ${shortList(shared, 3)}, and could gain the privileges of that service`
        : [];
    }),
    ...user.mounts.map(
      (path) => `${path} now belongs to ${user.name} on all hosts: do not run anything from it`,
    ),
  ];
}

export function addUser(state: State, given: NewUser): { isNew: boolean; notes: string[] } | Failure {
  const { name, role, stacks = [], access = null, expiresMs } = given;
  const domains = (given.domains ?? []).map(normalizeDomain);
  const mounts = (given.mounts ?? []).map((path) => (path.startsWith('/') ? cleanPath(path) : path));
  const user = { name, role, stacks, domains, access, mounts };
  const keys = readSshKeys(given.keys.join('\n'));
  if ('why' in keys) return failure('BAD_REQUEST', `keys: ${keys.why}`);
  const known = knownUsers(state);
  const owner = known.find((one) => one.name !== name && one.keys.some((key) => keys.includes(key)));
  const fault = owner
    ? `the user ${owner.name} already has this key: give ${name} a different key`
    : faultOf(state, user);
  if (fault !== null) return failure('BAD_REQUEST', fault);
  const protectDomains = prepareUserDomainRules(state, user);
  if (typeof protectDomains !== 'function') return protectDomains;
  const wildcards = domains.filter(isWildcardDomain);
  const until = expiresMs === undefined ? null : scheduleNow(state) + expiresMs;
  const { name: _, ...rights } = user;
  const refusal = saveObject(state, userType, name, { ...rights, keys, until });
  if (refusal) return refusal;
  const cause = `${role} ${shortList(stacks)}`.trim();
  emitEvent(state, { kind: 'user.added', detail: name, cause: cause, host: null, by: state.self });
  const notes = [
    ...(role === 'deploy' ? notesOn(state, user) : []),
    ...protectDomains(),
    ...domains.flatMap((one) => cloudflareDepthNotes(state, one)),
    ...wildcards.flatMap((one) =>
      publicZoneOf(state, one)
        ? []
        : `${one} is not in any DNS zone of the mesh: point it to the hosts yourself; each name then gets a certificate of its own`,
    ),
  ];
  return { isNew: !known.some((one) => one.name === name), notes };
}

export function updateUser(state: State, name: string, update: UserUpdate): { notes: string[] } | Failure {
  const known = knownUsers(state);
  const held = known.find((one) => one.name === name);
  if (!held)
    return notFound(
      'user',
      name,
      known.map((one) => one.name),
    );
  const keys = readSshKeys((update.keys ?? held.keys).join('\n'));
  if ('why' in keys) return failure('BAD_REQUEST', `keys: ${keys.why}`);
  const owner = known.find((one) => one !== held && one.keys.some((key) => keys.includes(key)));
  if (owner)
    return failure(
      'BAD_REQUEST',
      `the user ${owner.name} already has this key: give ${name} a different key`,
    );
  const { name: _name, stamp: _stamp, ...stored } = held;
  const { expiresMs } = update;
  if (expiresMs !== undefined) stored.until = expiresMs === null ? null : scheduleNow(state) + expiresMs;
  const refusal = saveObject(state, userType, name, { ...stored, keys });
  if (refusal) return refusal;
  emitEvent(state, { kind: 'user.updated', detail: name, host: null, by: state.self });
  const isExpired = stored.until !== null && stored.until <= scheduleNow(state);
  const note = `${name} has expired, and cannot log in until you run \`${shoalCommand('user', 'update', name, '--expires', '180d')}\``;
  return { notes: isExpired ? [note] : [] };
}

export function removeUser(state: State, name: string): Failure | null {
  if (!deleteObject(state, userType, name))
    return notFound(
      'user',
      name,
      knownUsers(state).map((one) => one.name),
    );
  for (const old of loadObjects(state, removedUserType).slice(REMOVALS_KEPT))
    deleteObject(state, removedUserType, old.name);
  saveObject(state, removedUserType, name, { at: Math.floor(state.wall) });
  emitEvent(state, { kind: 'user.removed', detail: name, host: null, by: state.self });
  return null;
}
