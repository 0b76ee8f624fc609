/** An access rule, and the domain of the published console. */

import { flag, integer, list, nullable, object, optional, text } from '../../../base/wire/shape.ts';
import { hasProxy } from '../../../membership/verdict/proxies.ts';
import { type ObjectType, PLAIN_NAMES } from '../type.ts';
import { DOMAIN_NAMES } from './shapes.ts';

export const MAX_HEADERS = 30;
export const MAX_OPEN_PATHS = 50;

/** `hash`: the bcrypt hash of the password; `headers`: the headers that a task gets from the answer of the sign-in service in `ask` */
const shape = object({
  allow: list(text(50), 200),
  users: list(object({ name: text(64), hash: text(100) }), 50),
  // `mustRefuse` is missing in rules of 0.4, whose sign-in service was allowed to admit strangers.
  ask: nullable(
    object({ service: text(63), port: integer(1, 65_535), path: text(200), mustRefuse: optional(flag) }),
  ),
  headers: list(text(100), MAX_HEADERS),
});
export type Rule = ReturnType<typeof shape>;

export const signsIn = ({ users, ask }: Rule): boolean => users.length > 0 || ask !== null;

export const access: ObjectType<Rule> = {
  type: 'access-rule',
  shape,
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: hasProxy,
  // The sign-in service in `ask` needs a backend.
  wakes: 'services',
  isInBackups: true,
  isAlwaysWritten: true,
  most: 100,
};

/** Attaches a rule to a name, or with `*.` to all names below one. It is not sealed, so a host without the rule still knows of it (rule E22). */
export const domainRule: ObjectType<{ rule: string; except: string[] }> = {
  type: 'domain-rule',
  shape: object({ rule: text(100), except: list(text(200), MAX_OPEN_PATHS) }),
  names: DOMAIN_NAMES,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'services',
  isInBackups: true,
  isAlwaysWritten: true,
  most: 200,
};

/** The name of the only object of its type. */
export const CONSOLE = 'console';

export const publishedConsole: ObjectType<{ domain: string; rule: string }> = {
  type: 'published-console',
  shape: object({ domain: text(253), rule: text(100) }),
  names: PLAIN_NAMES,
  equalNames: 'newer',
  sealedFor: null,
  wakes: 'nothing',
  isInBackups: true,
};
