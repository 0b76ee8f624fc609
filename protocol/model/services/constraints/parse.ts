/**
 * Parses Docker's constraint expressions: `node.hostname==x`, `node.labels.disk!=ssd`. Each subject has its
 * own file and a place in the list below.
 */

import { NEEDED_FEATURE_LABEL } from '../../../base/formats/labels.ts';
import type { HostId } from '../../../base/identity.ts';
import { engineLabelSubject } from './engine-label.ts';
import { neededFeatureSubject } from './needs.ts';
import { nodeHostnameSubject } from './node-hostname.ts';
import { nodeIdSubject } from './node-id.ts';
import { nodeLabelSubject } from './node-label.ts';
import { imagePlatformsSubject, nodeArchSubject, nodeOsSubject } from './node-platform.ts';
import { nodeRoleSubject } from './node-role.ts';

/** The facts about a host that expressions can compare. */
export interface HostAttributes {
  host: HostId;
  name: string;
  labels: Record<string, string>;
  /** the needs of services that it meets (rule D10) */
  meets: readonly string[];
  os: string;
  arch: string;
  engineLabels: Record<string, string>;
  /** Swarm's roles: `manager`, `worker` */
  hasRole(role: string): boolean;
}

/** The left side of an expression. */
export interface ConstraintSubject {
  /** the subject as operators write it, for error messages; null: only shoal writes it */
  form: string | null;
  matches(subject: string): boolean;
  /** `isWanted`: true for `==`, false for `!=` */
  value(host: HostAttributes, subject: string, wanted: string, isWanted: boolean): string;
  /** the compared value in words, as something that a host has: `the label disk=ssd` */
  words(subject: string, value: string): string;
}

const SUBJECTS: ConstraintSubject[] = [
  nodeHostnameSubject,
  nodeIdSubject,
  neededFeatureSubject,
  nodeLabelSubject,
  nodeRoleSubject,
  nodeOsSubject,
  nodeArchSubject,
  imagePlatformsSubject,
  engineLabelSubject,
];

export interface Constraint {
  subject: string;
  operator: '==' | '!=';
  value: string;
  read: (host: HostAttributes) => string;
  words: string;
  /** true if shoal has added the constraint, and no operator */
  isDerived: boolean;
}

const FORM = /^\s*([\w.\-/]+)\s*(==|!=)\s*(.+?)\s*$/;
/** Lowers the case of a subject, except for the name of a label. */
const withoutCapitals = (subject: string): string =>
  subject.replace(/^(node\.labels\.|engine\.labels\.|.*$)/i, (attribute) => attribute.toLowerCase());

export const NEED_PREFIX = `node.labels.${NEEDED_FEATURE_LABEL}==`;

/** The constraint as people write it. Stored services may have it behind the prefix of needs (rule D10). */
export const fromStoredConstraint = (stored: string): string =>
  stored.startsWith(NEED_PREFIX) && FORM.test(stored.slice(NEED_PREFIX.length))
    ? stored.slice(NEED_PREFIX.length)
    : stored;

/** Returns the parsed expression, or one line that says what is wrong and what is allowed. */
export function parseConstraint(text: string): Constraint | { why: string } {
  const match = FORM.exec(fromStoredConstraint(text));
  if (!match) return { why: `constraint '${text}' is not SUBJECT==VALUE or SUBJECT!=VALUE` };
  const [, written = '', operator = '', value = ''] = match;
  const subject = withoutCapitals(written);
  const found = findSubject(subject);
  if (!found) {
    const forms = SUBJECTS.flatMap((candidate) => candidate.form ?? []).join(', ');
    return { why: `constraint '${text}': subject '${written}' is not supported, use ${forms}` };
  }
  return {
    subject,
    operator: operator === '!=' ? '!=' : '==',
    value,
    read: (host) => found.value(host, subject, value, operator === '=='),
    words: found.words(subject, value),
    isDerived: found.form === null,
  };
}

export const isMet = ({ read, value, operator }: Constraint, host: HostAttributes): boolean =>
  (read(host).toLowerCase() === value.toLowerCase()) === (operator === '==');

const findSubject = (subject: string): ConstraintSubject | undefined =>
  SUBJECTS.find((candidate) => candidate.matches(subject));

/**
 * Returns the host's value of an attribute, such as `node.labels.zone`; undefined if there is no such
 * attribute.
 */
export function attributeOf(host: HostAttributes, attribute: string): string | undefined {
  const subject = withoutCapitals(attribute);
  return findSubject(subject)?.value(host, subject, '', true);
}

/** Returns the first constraint that the host does not meet, in words. */
export function unmetConstraint(candidate: HostAttributes, constraints: readonly string[]): string | null {
  for (const text of constraints) {
    const parsed = parseConstraint(text);
    if ('why' in parsed) return parsed.why;
    if (!isMet(parsed, candidate)) return unmetConstraintText(parsed);
  }
  return null;
}

export const unmetConstraintText = ({ operator, words }: Constraint): string =>
  `${operator === '==' ? 'without' : 'with'} ${words}`;
