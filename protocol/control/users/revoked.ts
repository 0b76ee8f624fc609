/** Finds what an admin has revoked from a stack, and a restore would give back to its services (rule A10). */

import type { Failure } from '../../base/contract/errors.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import {
  grantCommand,
  grantSubject,
  grantText,
  isExclusiveGrant,
  uniqueGrants,
} from '../../base/formats/grants.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { deployerScopeOf, effectiveGrants, revocationsFor, serviceNamesUsing } from './grants.ts';
import { isBackupSecret } from './host-access.ts';
import { grantsToRedeploy } from './shared-resources.ts';

/**
 * Only a restore that replaces services is judged. On new hosts, a service gets what it had at the backup,
 * even if that was revoked by then.
 */
export function refuseRevokedGrants(state: State, specs: readonly ServiceSpec[]): Failure | null {
  const stack = specs.map(({ Name }) => serviceNamed(state, Name)?.stack).find(Boolean);
  if (!stack) return null;
  const granted = effectiveGrants(state, stack).map(grantSubject);
  const revoked = revocationsFor(state, stack).filter((subject) => !granted.includes(subject));
  const own = specs.filter(({ Labels }) => (Labels?.[STACK_LABEL] ?? stack) === stack);
  const regained = uniqueGrants(own.flatMap((spec) => grantsToRedeploy(deployerScopeOf(state, stack), spec)))
    .filter((one) => revoked.includes(grantSubject(one)) && serviceNamesUsing(state, stack, one).length === 0)
    // These let no deployer read anything, and it may be impossible to grant them again.
    .filter((one) => !isExclusiveGrant(one) && !isBackupSecret(state, one));
  if (regained.length === 0) return null;
  return failure(
    'NOT_ALLOWED',
    `the backup uses ${shortList(regained.map(grantText))}, which an admin has revoked from ${stack}: first run ${grantCommand('grant', stack, regained)}, or restore only the data with \`shoal volume restore\``,
  );
}
