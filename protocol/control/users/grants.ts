/** Tells what is granted to a stack (rule A10). */

import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { Grant, GrantInfo } from '../../base/contract/users.ts';
import { unlessPublic } from '../../base/formats/access.ts';
import { covers, grantText, subjectOf, uniqueGrants } from '../../base/formats/grants.ts';
import { hasStack, matchesStack } from '../../base/formats/rights.ts';
import type { State } from '../../base/state.ts';
import { list, read } from '../../model/objects/store.ts';
import { type StoredGrant, stackGrants } from '../../model/objects/types/stack-grants.ts';
import { knownUsers } from '../../model/objects/users.ts';
import type { Service } from '../../model/services/read.ts';
import { exclusiveGrants, servicesUsing, storedGrants, subjectsIn } from '../../views/queries/grants.ts';
import { membersOf } from '../../views/queries/stacks.ts';
import { isRootAsWritten, whyBarred } from './host-access.ts';
import { grantsToReturn, type Place } from './shared-things.ts';

export const wantedSpec = ({ spec, next }: Service): ServiceSpec => next?.spec ?? spec;

/** Returns the scope of all the stack's deployers together. What they may not change there, only an admin may. */
export function placeOf(state: State, stack: string): Place {
  const mounts = knownUsers(state).flatMap((one) => (hasStack(one, stack) ? one.mounts : []));
  const user: User = { name: '', role: 'deploy', stacks: [stack], domains: [], access: null, mounts };
  return { state, user, stack };
}

/** Lists the grants that follow from the present services of a stack, or from those of them that are `named`. */
export function grantsInUse(state: State, stack: string, named?: readonly string[]): StoredGrant[] {
  const place = placeOf(state, stack);
  const members = membersOf(state, stack);
  const roots = members.filter((one) => isRootAsWritten(state, place.user, one));
  const ofRoots = new Set(roots.flatMap((one) => subjectsIn(wantedSpec(one), stack)));
  const chosen = members.filter((one) => !roots.includes(one) && (named?.includes(one.ownName) ?? true));
  const grants = uniqueGrants(chosen.flatMap((one) => grantsToReturn(place, wantedSpec(one))));
  return grants.map((grant) => (ofRoots.has(subjectOf(grant)) ? { ...grant, isShared: true } : grant));
}

/** Lists the grants under the name of a stack or pattern. */
export const ownGrants = (state: State, stack: string): StoredGrant[] =>
  read(state, stackGrants, stack)?.grants ?? grantsInUse(state, stack);

/** Gives each open domain the access rule that it has in the stack now, so that it cannot be dropped and come back open. */
export function withPresentRules(state: State, stack: string, grants: StoredGrant[]): StoredGrant[] {
  const inForce = membersOf(state, stack)
    .flatMap((one) => exclusiveGrants(wantedSpec(one)))
    .filter(({ access }) => unlessPublic(access) !== undefined);
  return grants.map((grant) => {
    const present = inForce.find((one) => subjectOf(one) === subjectOf(grant));
    const isOpen = unlessPublic(grant.access) === undefined;
    return present && isOpen ? { ...grant, access: present.access } : grant;
  });
}

/** Adds the grants of the patterns that match the stack. */
export const grantsOf = (state: State, stack: string): StoredGrant[] => [
  ...ownGrants(state, stack),
  ...storedGrants(state).filter((one) => one.stack !== stack && matchesStack(one.stack, stack)),
];

/** Returns a service that the user may not change, if only such services of the stack use what this grant names. */
export function barredHolder({ state, user, stack }: Place, grant: Grant): Service | undefined {
  const holders = servicesUsing(state, grant).filter((one) => one.stack === stack);
  return holders.every((one) => whyBarred(state, user, one) !== null) ? holders[0] : undefined;
}

export const isCovered = (place: Place, grants: readonly StoredGrant[], needed: Grant): boolean =>
  grants.some((held) => covers(held, needed) && (held.isShared || !barredHolder(place, needed)));

/** Lists the grants of all stacks, or those that apply to one. */
export function listGrants(state: State, only: string | null): GrantInfo[] {
  const recorded = list(state, stackGrants).map(({ name }) => name);
  const deployed = [...state.services.values()].flatMap(({ stack }) => stack ?? []);
  const stacks = [...new Set([...recorded, ...deployed])].filter(
    (stack) => only === null || matchesStack(stack, only),
  );
  return stacks.sort().flatMap((stack) =>
    ownGrants(state, stack)
      .toSorted((a, b) => (grantText(a) < grantText(b) ? -1 : 1))
      .map(({ isShared: _shared, isByHand: _byHand, ...grant }) => ({
        stack,
        ...grant,
        usedBy: namesUsing(state, stack, grant),
      })),
  );
}

export const namesUsing = (state: State, pattern: string, grant: Grant): string[] =>
  servicesUsing(state, grant)
    .flatMap(({ name, stack }) => (stack !== null && matchesStack(pattern, stack) ? name : []))
    .sort();
