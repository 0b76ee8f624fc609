/** Grants ports, domains, files, networks and volumes to a stack, and revokes them (rule A10). */

import type { Failure } from '../../../base/contract/errors.ts';
import type { Grant, GrantResult } from '../../../base/contract/users.ts';
import { failure } from '../../../base/failures/errors.ts';
import { domainAccessLabelOf } from '../../../base/formats/access.ts';
import {
  AUTO_PORT,
  bareGrantName,
  grantCommand,
  grantSubject,
  grantText,
  isExclusiveGrant,
  normalizeGrant,
  uniqueGrants,
} from '../../../base/formats/grants.ts';
import { DOMAIN_ACCESS_LABEL } from '../../../base/formats/labels.ts';
import { isStackOfUser, matchesStack } from '../../../base/formats/rights.ts';
import { routeKey } from '../../../base/formats/route.ts';
import { stackNameFault } from '../../../base/formats/stack-name.ts';
import type { State } from '../../../base/state.ts';
import { shortList } from '../../../base/text/few-of.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { emitEvent } from '../../../membership/verdict/mesh-event.ts';
import { newestFileVersion } from '../../../model/objects/files/versions.ts';
import { knownUsers } from '../../../model/objects/users.ts';
import { isFailure } from '../../../model/services/find.ts';
import { hasDomainRule } from '../../../network/domains/access/names.ts';
import { consoleRoute } from '../../../network/domains/routes.ts';
import { servicesUsingGrant, storedGrants } from '../../../views/queries/grants.ts';
import { fallsToOpenRoute, newlyPublicPaths } from '../../guards/opened-paths.ts';
import {
  adminOnlyHolder,
  deployerScopeOf,
  listGrants,
  ownStackGrants,
  serviceNamesUsing,
  withCurrentAccessRules,
} from '../../users/grants.ts';
import { isBackupSecret } from '../../users/host-access.ts';
import { saveGrants, storeGrants } from '../../users/record-grants.ts';

function readGrants(stack: string, typed: readonly Grant[]): Grant[] | Failure {
  const fault =
    stack === '*'
      ? "'*' would match every stack: write a stack, or a pattern such as 'pr-*'"
      : stackNameFault(stack.replace(/\*$/, 'x'));
  if (fault) return failure('BAD_REQUEST', fault);
  const grants: Grant[] = [];
  for (const one of typed.map(normalizeGrant)) {
    if ('why' in one) return failure('BAD_REQUEST', one.why);
    grants.push(one);
  }
  return uniqueGrants(grants);
}

const strangersUsing = (state: State, stack: string, wanted: Grant): string[] =>
  servicesUsingGrant(state, wanted).flatMap((one) => (matchesStack(stack, one.stack ?? '') ? [] : one.name));

/** Returns the rest of a sentence about what cannot be granted, or null. */
function whyNot(state: State, stack: string, wanted: Grant): string | null {
  if (isBackupSecret(state, wanted))
    return 'belongs to a backup, which may hold other stacks: use another secret';
  const holder = adminOnlyHolder(deployerScopeOf(state, stack), wanted);
  if (holder)
    return `belongs to ${holder.name}, which only an admin may change: to share it, deploy the other service yourself`;
  if (!isExclusiveGrant(wanted) || (wanted.kind === 'port' && bareGrantName(wanted).startsWith(AUTO_PORT)))
    return null;
  if (stack.endsWith('*'))
    return 'can belong to only one stack: name that stack, or give previews their domains with --domain of `shoal user add`';
  if (bareGrantName(wanted).split('/')[0] === consoleRoute(state)?.domain)
    return 'belongs to the console: choose another';
  const [stranger] = strangersUsing(state, stack, wanted);
  if (stranger) return `belongs to service ${stranger}: remove it from that service first`;
  const other = storedGrants(state).find(
    (one) => one.stack !== stack && grantSubject(one) === grantSubject(wanted),
  );
  if (!other) return null;
  return `is reserved for the stack ${other.stack}: free it with ${grantCommand('revoke', other.stack, [other])}`;
}

function notesOn(state: State, stack: string, given: Grant): string[] {
  const { kind, name } = given;
  if ((kind === 'secret' || kind === 'config') && !newestFileVersion(state.table, kind, name))
    return [
      `${grantText(given)} does not exist yet: \`${shoalCommand(kind, 'set', name, 'FILE')}\` creates it`,
    ];
  const others = isExclusiveGrant(given) ? [] : strangersUsing(state, stack, given);
  return others.length > 0
    ? [`deployers of ${stack} now share ${grantText(given)} with ${shortList(others)}`]
    : [];
}

/** Warns of a new domain without an access rule, if all other domains of the stack have one. */
function openNameNotes(state: State, held: readonly Grant[], added: readonly Grant[]): string[] {
  const namesIn = (grants: readonly Grant[]): string[] =>
    grants.flatMap((one) => (one.kind === 'domain' ? bareGrantName(one).replace(/\/.*/, '') : []));
  const isOpen = (name: string): boolean => !hasDomainRule(state, name);
  if (namesIn(held).length === 0 || namesIn(held).some(isOpen)) return [];
  return namesIn(added)
    .filter(isOpen)
    .map(
      (name) =>
        `unlike the stack's other domains, ${name} has no access rule: \`${shoalCommand('access', 'set', 'RULE', '--domain', name)}\` makes it private`,
    );
}

function tell(state: State, kind: 'stack.granted' | 'stack.revoked', stack: string, grants: Grant[]): void {
  emitEvent(state, {
    kind,
    detail: stack,
    cause: shortList(grants.map(grantText)),
    host: null,
    by: state.self,
  });
}

export function grantToStack(state: State, stack: string, typed: readonly Grant[]): GrantResult | Failure {
  const grants = readGrants(stack, typed);
  if (isFailure(grants)) return grants;
  for (const one of grants) {
    const why = whyNot(state, stack, one);
    if (why !== null) return failure('BAD_REQUEST', `${grantText(one)} ${why}`);
  }
  const held = ownStackGrants(state, stack);
  // A domain keeps its access rule, also if it is now granted with another scheme.
  const added = grants.map((one) => {
    const former = held.find((old) => grantSubject(old) === grantSubject(one));
    if (former) return { ...former, ...one };
    return one.kind === 'domain' ? { ...one, isByHand: true } : one;
  });
  const all = withCurrentAccessRules(state, stack, uniqueGrants([...held, ...added]));
  const refusal = saveGrants(state, stack, { grants: all });
  if (refusal) return refusal;
  tell(state, 'stack.granted', stack, grants);
  const notes = grants.flatMap((one) => notesOn(state, stack, one));
  notes.push(...openNameNotes(state, held, grants));
  const hasDeployer = knownUsers(state).some((one) => one.role === 'deploy' && isStackOfUser(one, stack));
  if (!hasDeployer) notes.push(`no deployer has the stack ${stack} yet: see \`shoal user ls\``);
  return { stack, grants, notes };
}

/**
 * A private path that its service has dropped stays closed only through its grant (rule E17). Returns notes
 * on the paths that open without the `ended` grants, or a refusal.
 */
function openedBy(state: State, ended: readonly Grant[]): string[] | Failure {
  const keys = ended.filter(({ kind }) => kind === 'domain').map(bareGrantName);
  const names = keys.map((key) => key.replace(/\/.*/, ''));
  const notes: string[] = [];
  for (const opened of newlyPublicPaths(state, { origin: 'remove', services: [] }, names)) {
    if (!keys.includes(routeKey(opened.former))) continue;
    const { path } = opened;
    const heir = opened.heir.spec;
    if (fallsToOpenRoute(state, opened) && domainAccessLabelOf(heir) === undefined)
      return failure(
        'BAD_REQUEST',
        `${path} is private, but without its grant ${heir.Name} would answer it for everybody: if you want that, first deploy ${heir.Name} with \`${DOMAIN_ACCESS_LABEL}: public\``,
      );
    notes.push(`without the grant, ${heir.Name} answers ${path} for everybody`);
  }
  return notes;
}

/**
 * Ends all grants of each port, domain or volume, whatever their limits. A dry run shows the same notes, so
 * they must be true before and after.
 */
export function revokeFromStack(state: State, stack: string, typed: readonly Grant[]): GrantResult | Failure {
  const grants = readGrants(stack, typed);
  if (isFailure(grants)) return grants;
  const all = listGrants(state, null);
  const notes: string[] = [];
  for (const one of grants) {
    const holders = all.flatMap((held) => (grantSubject(held) === grantSubject(one) ? held.stack : []));
    const related = holders.filter(
      (it) => it !== stack && (matchesStack(it, stack) || matchesStack(stack, it)),
    );
    const rest = related.map((it) => `${grantCommand('revoke', it, [one])} ends its grant to ${it}`);
    if (!holders.includes(stack)) {
      const advice = rest[0] ?? 'see `shoal stack grants`';
      return failure('NOT_FOUND', `${stack} has no grant of its own for ${grantText(one)}: ${advice}`);
    }
    notes.push(...rest.map((advice) => `${grantText(one)} stays granted: ${advice}`));
    const users = serviceNamesUsing(state, stack, one);
    if (users.length > 0)
      notes.push(`${grantText(one)} stays with ${shortList(users)} until a deploy drops it`);
  }
  const ended = new Set(grants.map(grantSubject));
  const opened = openedBy(
    state,
    ownStackGrants(state, stack).filter((one) => ended.has(grantSubject(one))),
  );
  if (isFailure(opened)) return opened;
  notes.push(...opened);
  const kept = ownStackGrants(state, stack).filter((one) => !ended.has(grantSubject(one)));
  // A record that is too full for the revocations must still lose the grants.
  if (saveGrants(state, stack, { grants: kept, revoked: [...ended] })) storeGrants(state, stack, kept);
  tell(state, 'stack.revoked', stack, grants);
  return { stack, grants, notes };
}
