/** Keeps the grants of a stack in step with what admins do to its services (rule A10). */

import type { Failure } from '../../base/contract/errors.ts';
import type { DeployResult } from '../../base/contract/results.ts';
import type { User } from '../../base/contract/rights.ts';
import {
  bareGrantName,
  grantCovers,
  grantSubject,
  grantText,
  uniqueGrants,
} from '../../base/formats/grants.ts';
import { isStackOfUser, restrictedUser } from '../../base/formats/rights.ts';
import type { Command } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { readIfValid } from '../../base/wire/shape.ts';
import { deleteObject, loadObject, saveObject } from '../../model/objects/store.ts';
import {
  MAX_REVOKED_GRANTS,
  type StackGrants,
  type StoredGrant,
  stackGrantsType,
} from '../../model/objects/types/stack-grants.ts';
import { knownUsers } from '../../model/objects/users.ts';
import { latestSpec } from '../../model/services/parts.ts';
import { readService } from '../../model/services/read.ts';
import { isServiceOrObjectRow } from '../../model/services/rows.ts';
import { grantSubjects } from '../../views/queries/grants.ts';
import { addNotes } from '../notes/findings.ts';
import {
  effectiveGrants,
  grantsInUse,
  ownStackGrants,
  remainingServices,
  revocationsFor,
  withCurrentAccessRules,
} from './grants.ts';
import { grantObstacles } from './obstacles.ts';
import { isDomainAllowedForUser } from './shared-resources.ts';

const ownRevocations = (state: State, stack: string): string[] =>
  loadObject(state, stackGrantsType, stack)?.revoked ?? [];

/** Writes the record of a stack, which keeps its earlier revocations. */
export function saveGrants(
  state: State,
  stack: string,
  { grants, revoked = [] }: StackGrants,
): Failure | null {
  const earlier = ownRevocations(state, stack).filter((subject) => !revoked.includes(subject));
  const all = [...earlier, ...revoked].slice(-MAX_REVOKED_GRANTS);
  return saveObject(state, stackGrantsType, stack, { grants, ...(all.length > 0 && { revoked: all }) });
}

/** Stores the record of a backup. Whatever was revoked here keeps its present grants. */
export function restoreGrants(state: State, stack: string, value: unknown): Failure | null {
  const saved = readIfValid(stackGrantsType.shape, value, '');
  const held = loadObject(state, stackGrantsType, stack);
  if (!saved || !held?.revoked) return saveObject<unknown>(state, stackGrantsType, stack, value);
  const isRevoked = (one: StoredGrant) => held.revoked?.includes(grantSubject(one));
  const grants = [...saved.grants.filter((one) => !isRevoked(one)), ...held.grants.filter(isRevoked)];
  return saveGrants(state, stack, { ...saved, grants });
}

/**
 * An empty record stays while the stack has services, since what they have would otherwise count as granted.
 * It also stays for its revocations.
 */
export function storeGrants(state: State, stack: string, all: StoredGrant[], { services } = state): void {
  const isEmpty = all.length === 0 && ownRevocations(state, stack).length === 0;
  if (isEmpty && [...services.values()].every((one) => one.stack !== stack)) {
    deleteObject(state, stackGrantsType, stack);
    return;
  }
  // Only ranges of ports can fill a row, so they are the first to be left out.
  let grants = all.toSorted((a, b) => Number(a.kind === 'port') - Number(b.kind === 'port'));
  while (saveGrants(state, stack, { grants }) && grants.length > 0)
    grants = grants.slice(0, Math.floor(grants.length * 0.9));
}

const usedBy = (state: State, stack: string): Set<string> =>
  new Set(remainingServices(state, stack).flatMap((one) => grantSubjects(latestSpec(one), stack)));

function missingIn(others: readonly StoredGrant[], all: readonly StoredGrant[]): StoredGrant[] {
  const keyOf = (one: StoredGrant): string => [grantText(one), one.access, one.isShared].join();
  const keys = new Set(others.map(keyOf));
  return all.filter((one) => !keys.has(keyOf(one)));
}

/**
 * Lists what a restore brings back. What the stack has through a pattern or a user does not become its own
 * grant.
 */
function restoredGrants(before: State, after: State, stack: string): StoredGrant[] {
  const held = effectiveGrants(before, stack);
  const users = knownUsers(before).filter((user) => isStackOfUser(user, stack));
  const isOfUser = (one: StoredGrant): boolean =>
    one.kind === 'domain' &&
    users.some((user) => isDomainAllowedForUser(user, bareGrantName(one).replace(/\/.*/, '')));
  const revoked = revocationsFor(before, stack);
  const added = missingIn(grantsInUse(before, stack), grantsInUse(after, stack)).filter(
    (one) => !revoked.includes(grantSubject(one)),
  );
  return added.filter((one) => !isOfUser(one) && !held.some((other) => grantCovers(other, one)));
}

/** Tells a deployer what its deploy has dropped for good, such as a setting that no grant covers. */
function noteLosses(before: State, after: State, user: User, results: DeployResult[]): void {
  const created = results.map(({ service }) => service);
  for (const result of results) {
    const old = before.services.get(result.id);
    if (!old?.stack || result.result === 'unchanged') continue;
    const now = remainingServices(after, old.stack).find(({ id }) => id === result.id);
    const place = { state: after, user, stack: old.stack, created };
    const lost = grantObstacles(place, now && { ...now, spec: latestSpec(now) }, latestSpec(old));
    if (lost.length === 0) continue;
    const things = lost.map(({ what }) => what).join(', ');
    addNotes(result, 'lost-grant', [`${old.name} loses ${things}, which only an admin can bring back`]);
  }
}

function afterAdmin(before: State, after: State, stack: string, command: Command): StoredGrant[] {
  if (command.command === 'removeStack') return [];
  const held = ownStackGrants(before, stack);
  if (command.command === 'deploy' && command.exact)
    return [...held, ...restoredGrants(before, after, stack)];
  const has = grantsInUse(after, stack);
  const had = grantsInUse(before, stack);
  const stillUsed = usedBy(after, stack);
  const dropped = [...usedBy(before, stack)].filter((subject) => !stillUsed.has(subject));
  const changed = new Set([...dropped, ...missingIn(has, had).map(grantSubject)]);
  // An admin's file grants everything that it names. Other commands, such as `scale`, must not bring a
  // revoked grant back.
  const inFile =
    command.command === 'deploy' && !command.edit ? command.services.map(({ Name }) => Name) : [];
  return [
    ...held.filter((one) => !changed.has(grantSubject(one))),
    ...has.filter((one) => changed.has(grantSubject(one))),
    ...missingIn(had, has),
    ...grantsInUse(after, stack, inFile),
  ];
}

/** Call this before a command. Returns the function that writes the records afterwards. */
export function prepareGrantRecord(state: State, command: Command): (answer: unknown) => void {
  const user = restrictedUser(command.user);
  const start = state.out.written.length;
  // A command updates only some of `state.services`; the others follow when the step ends.
  const before = { ...state, services: new Map(state.services) };
  return (answer) => {
    const ids = state.out.written
      .slice(start)
      .flatMap(({ row }) => (isServiceOrObjectRow(row) ? row.id : []));
    const stacks = new Set(command.command === 'deploy' ? [command.stack] : []);
    const after = { ...state, services: new Map(state.services) };
    for (const id of new Set(ids)) {
      const service = readService(state.table, id);
      stacks.add(before.services.get(id)?.stack ?? null).add(service?.stack ?? null);
      if (service) after.services.set(id, service);
      else after.services.delete(id);
    }
    for (const stack of stacks) {
      if (stack === null) continue;
      // Without a record, all that a restore brings back counts as granted.
      const isLimited =
        command.command === 'deploy' && command.exact && revocationsFor(state, stack).length > 0;
      if (!user && !isLimited && !loadObject(state, stackGrantsType, stack)) continue;
      const grants = user
        ? withCurrentAccessRules(after, stack, ownStackGrants(before, stack))
        : uniqueGrants(afterAdmin(before, after, stack, command));
      storeGrants(state, stack, grants, after);
    }
    if (user && command.command === 'deploy') noteLosses(before, after, user, answer as DeployResult[]);
  };
}
