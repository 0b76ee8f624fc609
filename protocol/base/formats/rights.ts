/** Compares the rights of callers (rules A5, A6). */
import { RIGHTS, type Right, type User } from '../contract/rights.ts';

export const hasRight = (held: Right, needed: Right): boolean =>
  RIGHTS.indexOf(held) >= RIGHTS.indexOf(needed);

/** Returns the user if it is limited to its stacks, and undefined for an admin. */
export const restrictedUser = (user: User | undefined): User | undefined =>
  user?.role === 'admin' ? undefined : user;

export const matchesStack = (pattern: string, stack: string): boolean =>
  pattern.endsWith('*') ? stack.startsWith(pattern.slice(0, -1)) : pattern === stack;

export const isStackOfUser = ({ stacks }: User, stack: string | null | undefined): stack is string =>
  typeof stack === 'string' && stacks.some((one) => matchesStack(one, stack));
