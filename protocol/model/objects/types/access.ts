/** An access rule, and the domain of the published console. */

import { flag, integer, list, nullable, object, optional, text } from '../../../base/wire/shape.ts';
import { hasProxy } from '../../../membership/verdict/proxies.ts';
import { type ObjectType, PLAIN_NAME_RULE } from '../type.ts';
import { DOMAIN_NAME_RULE } from './shapes.ts';

export const MAX_AUTH_HEADERS = 30;
export const MAX_EXCEPTED_PATHS = 50;

/**
 * `hash`: the bcrypt hash of the password; `headers`: the headers that a task gets from the answer of the
 * sign-in service in `ask`
 */
const shape = object({
  allow: list(text(50), 200),
  users: list(object({ name: text(64), hash: text(100) }), 50),
  // `mustRefuse` is missing in rules of 0.4, whose sign-in service was allowed to admit strangers.
  ask: nullable(
    object({ service: text(63), port: integer(1, 65_535), path: text(200), mustRefuse: optional(flag) }),
  ),
  headers: list(text(100), MAX_AUTH_HEADERS),
});
export type StoredAccessRule = ReturnType<typeof shape>;

export const needsSignIn = ({ users, ask }: StoredAccessRule): boolean => users.length > 0 || ask !== null;

export const accessRuleType: ObjectType<StoredAccessRule> = {
  type: 'access-rule',
  shape,
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: hasProxy,
  // The sign-in service in `ask` needs a backend.
  wakes: 'services',
  isSetting: true,
  isInBackups: true,
  isAlwaysWritten: true,
  most: 100,
};

/**
 * Attaches a rule to a name, or with `*.` to all names below one. It is not sealed, so a host without the
 * rule still knows of it (rule E22).
 */
export const domainRuleType: ObjectType<{ rule: string; except: string[] }> = {
  type: 'domain-rule',
  shape: object({ rule: text(100), except: list(text(200), MAX_EXCEPTED_PATHS) }),
  names: DOMAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'services',
  isSetting: true,
  isInBackups: true,
  isAlwaysWritten: true,
  most: 200,
};

/**
 * Pipelines may create and remove any number of stacks, and all objects share one row (rule W1). Stacks that
 * still have data come on top.
 */
export const MAX_STACKS_WITH_KEPT_LABELS = 200;

export type KeptRule = {
  route: string;
  /** empty once that service has been public at another name */
  service: string;
  rule: string;
  isOfLabel?: boolean | undefined;
  /** its stack had an expiry */
  isOfPreview?: boolean | undefined;
};

/**
 * The access rules of the removed services of one stack, by route (rule E22). It has the name of the stack,
 * or of a service without one.
 */
export const keptRulesType: ObjectType<KeptRule[]> = {
  type: 'kept-rules',
  shape: list(
    object({
      route: text(4_096),
      service: text(),
      rule: text(100_000),
      isOfLabel: optional(flag),
      isOfPreview: optional(flag),
    }),
  ),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: false,
  isInBackups: true,
};

/** The name of the only object of its type. */
export const CONSOLE_OBJECT_NAME = 'console';

export const publishedConsoleType: ObjectType<{ domain: string; rule: string }> = {
  type: 'published-console',
  shape: object({ domain: text(253), rule: text(100) }),
  names: PLAIN_NAME_RULE,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isSetting: true,
  isInBackups: true,
};
