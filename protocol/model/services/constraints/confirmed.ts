/**
 * Checks a worker against constraints by what operators have confirmed, since its own record can say anything
 * (rule S3).
 */

import { CONFIRMED_ATTR_PREFIX } from '../../../base/formats/labels.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import {
  confirmedAttributes,
  confirmedLabels,
  entriesUnder,
  NODE_LABELS_PREFIX,
} from '../../../membership/verdict/confirmed.ts';
import { hostArgument, knownHosts } from '../../../membership/verdict/view.ts';
import { hostAttributes, roleFromLabels } from './describe.ts';
import { ENGINE_LABEL_PREFIX } from './engine-label.ts';
import { roleOfConstraint } from './node-role.ts';
import { attributeOf, type Constraint, type HostAttributes, isMet, parseConstraint } from './parse.ts';

/**
 * Every host has these attributes. An unconfirmed one does not even meet `!=`, or a worker would only change
 * its name.
 */
export const UNIVERSAL_ATTRIBUTES = ['node.hostname', 'node.platform.os', 'node.platform.arch'];

/**
 * Returns the constraints that a worker meets only according to its own record. Null: even by that record,
 * the worker does not meet all constraints.
 */
export function unconfirmedConstraints(
  state: State,
  host: HostId,
  constraints: readonly string[],
): Constraint[] | null {
  if (constraints.length === 0) return [];
  const stated = hostAttributes(state, host);
  const all = constraints.map(parseConstraint);
  if (!all.every((one): one is Constraint => !('why' in one) && isMet(one, stated))) return null;
  const confirmed = confirmedAttributes(state, host);
  const described: HostAttributes = {
    ...stated,
    name: confirmed['node.hostname'] ?? '',
    os: confirmed['node.platform.os'] ?? '',
    arch: confirmed['node.platform.arch'] ?? '',
    labels: confirmedLabels(state, host),
    engineLabels: entriesUnder(ENGINE_LABEL_PREFIX, confirmed),
    hasRole: (role) => confirmed['node.role'] === role || hasRole(state, host, role),
  };
  const isUnknown = (subject: string): boolean =>
    UNIVERSAL_ATTRIBUTES.includes(subject) && !confirmed[subject];
  // Constraints that shoal derives only say whether the host can run the task, and limit no secret.
  return all.filter((one) => !one.isDerived && (isUnknown(one.subject) || !isMet(one, described)));
}

/**
 * A worker is a manager only by a label. Its certificate makes it a `worker`, unless labels give that role to
 * other hosts.
 */
function hasRole(state: State, host: HostId, role: string): boolean {
  const isLabelled = (one: HostId): boolean => roleFromLabels(confirmedLabels(state, one)) === role;
  return isLabelled(host) || (role === 'worker' && !knownHosts(state).some(isLabelled));
}

/** Returns the value of the attribute by which the host meets the constraint. */
export const selfReportedValue = (state: State, host: HostId, expression: Constraint): string =>
  expression.subject === 'node.role'
    ? roleOfConstraint(expression.value, expression.operator === '==')
    : (attributeOf(hostAttributes(state, host), expression.subject) ?? '');

/** Says what no operator has confirmed of a worker, and names the command that confirms it. */
export function confirmWorkerAdvice(state: State, host: HostId, missing: readonly Constraint[]): string {
  const labels = missing.map((one) => {
    const { subject } = one;
    const key = subject.startsWith(NODE_LABELS_PREFIX)
      ? subject.slice(NODE_LABELS_PREFIX.length)
      : CONFIRMED_ATTR_PREFIX + subject;
    return `${key}=${selfReportedValue(state, host, one)}`;
  });
  const words = [hostArgument(state, host), ...new Set(labels)];
  const constraints = missing.map(({ subject, operator, value }) => subject + operator + value).join(', ');
  return `no operator has confirmed that it meets ${constraints}: if it does, run \`${shoalCommand('host', 'label', ...words)}\``;
}
