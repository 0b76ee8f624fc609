/** Tells what is granted to a stack (rule A10). */

import type { User } from '../../base/contract/rights.ts';
import type { Grant, GrantInfo } from '../../base/contract/users.ts';
import { ruleUnlessPublic } from '../../base/formats/access.ts';
import { grantCovers, grantSubject, grantText, uniqueGrants } from '../../base/formats/grants.ts';
import { isStackOfUser, matchesStack } from '../../base/formats/rights.ts';
import type { State } from '../../base/state.ts';
import { loadObject, loadObjects } from '../../model/objects/store.ts';
import { type StoredGrant, stackGrantsType } from '../../model/objects/types/stack-grants.ts';
import { knownUsers } from '../../model/objects/users.ts';
import { stackServices } from '../../model/services/find.ts';
import { latestSpec } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import {
  exclusiveGrants,
  grantSubjects,
  servicesUsingGrant,
  storedGrants,
} from '../../views/queries/grants.ts';
import { isLatestSpecAdminOnly, whyAdminOnly } from './host-access.ts';
import { type DeployerScope, grantsToRedeploy } from './shared-resources.ts';

/** A pruned service counts as removed already, since no command follows when its deploy has worked. */
export const remainingServices = (state: State, stack: string): Service[] =>
  stackServices(state, stack).filter(({ deferred }) => !deferred?.pruned);

/**
 * Returns the scope of all the stack's deployers together. What they may not change there, only an admin may.
 */
export function deployerScopeOf(state: State, stack: string): DeployerScope {
  const mounts = knownUsers(state).flatMap((one) => (isStackOfUser(one, stack) ? one.mounts : []));
  const user: User = { name: '', role: 'deploy', stacks: [stack], domains: [], access: null, mounts };
  return { state, user, stack };
}

/**
 * Lists the grants that follow from the present services of a stack, or from those of them that are `named`.
 */
export function grantsInUse(state: State, stack: string, named?: readonly string[]): StoredGrant[] {
  const place = deployerScopeOf(state, stack);
  const members = remainingServices(state, stack);
  const roots = members.filter((one) => isLatestSpecAdminOnly(state, place.user, one));
  const ofRoots = new Set(roots.flatMap((one) => grantSubjects(latestSpec(one), stack)));
  const chosen = members.filter((one) => !roots.includes(one) && (named?.includes(one.ownName) ?? true));
  const grants = uniqueGrants(chosen.flatMap((one) => grantsToRedeploy(place, latestSpec(one))));
  return grants.map((grant) => (ofRoots.has(grantSubject(grant)) ? { ...grant, isShared: true } : grant));
}

/** Lists the grants under the name of a stack or pattern. */
export const ownStackGrants = (state: State, stack: string): StoredGrant[] =>
  loadObject(state, stackGrantsType, stack)?.grants ?? grantsInUse(state, stack);

/**
 * Gives each open domain the access rule that it has in the stack now, so that it cannot be dropped and come
 * back open.
 */
export function withCurrentAccessRules(state: State, stack: string, grants: StoredGrant[]): StoredGrant[] {
  const inForce = stackServices(state, stack)
    .flatMap((one) => exclusiveGrants(latestSpec(one)))
    .filter(({ access }) => ruleUnlessPublic(access) !== undefined);
  return grants.map((grant) => {
    const present = inForce.find((one) => grantSubject(one) === grantSubject(grant));
    const isOpen = ruleUnlessPublic(grant.access) === undefined;
    return present && isOpen ? { ...grant, access: present.access } : grant;
  });
}

/** Lists what was revoked from the stack, or from the patterns that match it. */
export const revocationsFor = (state: State, stack: string): string[] =>
  loadObjects(state, stackGrantsType).flatMap(({ name, value }) =>
    matchesStack(name, stack) ? (value?.revoked ?? []) : [],
  );

/** Adds the grants of the patterns that match the stack. */
export const effectiveGrants = (state: State, stack: string): StoredGrant[] => [
  ...ownStackGrants(state, stack),
  ...storedGrants(state).filter((one) => one.stack !== stack && matchesStack(one.stack, stack)),
];

/**
 * Returns a service that the user may not change, if only such services of the stack use what this grant
 * names.
 */
export function adminOnlyHolder({ state, user, stack }: DeployerScope, grant: Grant): Service | undefined {
  const holders = servicesUsingGrant(state, grant).filter((one) => one.stack === stack);
  return holders.every((one) => whyAdminOnly(state, user, one) !== null) ? holders[0] : undefined;
}

export const isGranted = (place: DeployerScope, grants: readonly StoredGrant[], needed: Grant): boolean =>
  grants.some((held) => grantCovers(held, needed) && (held.isShared || !adminOnlyHolder(place, needed)));

/** Lists the grants of all stacks, or those that apply to one. */
export function listGrants(state: State, only: string | null): GrantInfo[] {
  const recorded = loadObjects(state, stackGrantsType).map(({ name }) => name);
  const deployed = [...state.services.values()].flatMap(({ stack }) => stack ?? []);
  const stacks = [...new Set([...recorded, ...deployed])].filter(
    (stack) => only === null || matchesStack(stack, only),
  );
  return stacks.sort().flatMap((stack) =>
    ownStackGrants(state, stack)
      .toSorted((a, b) => (grantText(a) < grantText(b) ? -1 : 1))
      .map(({ isShared: _shared, isByHand: _byHand, ...grant }) => ({
        stack,
        ...grant,
        usedBy: serviceNamesUsing(state, stack, grant),
      })),
  );
}

export const serviceNamesUsing = (state: State, pattern: string, grant: Grant): string[] =>
  servicesUsingGrant(state, grant)
    .flatMap(({ name, stack }) => (stack !== null && matchesStack(pattern, stack) ? name : []))
    .sort();
