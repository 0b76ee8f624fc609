/**
 * Assertions that also run in production. A broken one ends the present step, so that the fault does not
 * spread; the shell then loads the core again.
 */
class InvariantError extends Error {}

export function invariant(condition: boolean, what: string): asserts condition {
  if (!condition) throw new InvariantError(`invariant broken: ${what}`);
}

/**
 * Marks a place that no case can reach. The compiler proves it, and at run time this finds
 * values that were not checked.
 */
export function assertNever(value: never): never {
  throw new InvariantError(`unhandled case: ${JSON.stringify(value)}`);
}
