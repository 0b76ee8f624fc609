/**
 * Calls `check` with the first argument before a method of libp2p, and skips the method if it returns false.
 */
export function interceptMethod(target: object, method: string, check: (argument: unknown) => boolean): void {
  const inner: unknown = Reflect.get(target, method);
  if (typeof inner !== 'function') throw new Error(`libp2p has changed: it has no ${method}`);
  Reflect.set(target, method, (argument: unknown): unknown =>
    check(argument) ? Reflect.apply(inner, target, [argument]) : undefined,
  );
}
