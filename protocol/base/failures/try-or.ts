/** Returns what `action` returns, or `fallback` if it throws. */
export function tryOr<T, F = T>(fallback: F, action: () => T): T | F {
  try {
    return action();
  } catch {
    return fallback;
  }
}
