/** Compares the rights of callers (rules A5, A6). */
import { RIGHTS, type Right, type User } from '../contract/rights.ts';

export const allows = (held: Right, needed: Right): boolean => RIGHTS.indexOf(held) >= RIGHTS.indexOf(needed);

/** Returns the user if it is kept to its stacks, as all but admins are. */
export const limited = (user: User | undefined): User | undefined =>
  user?.role === 'admin' ? undefined : user;

export const hasStack = ({ stacks }: User, stack: string | null | undefined): stack is string =>
  typeof stack === 'string' &&
  stacks.some((one) => (one.endsWith('*') ? stack.startsWith(one.slice(0, -1)) : one === stack));
