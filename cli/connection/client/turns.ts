/** Limits how many calls run at once. The others wait in order. */
export function createCallLimiter(most = Infinity): <T>(call: () => Promise<T>) => Promise<T> {
  const waiting: (() => void)[] = [];
  let unfinished = 0;
  return async (call) => {
    unfinished++;
    if (unfinished > most) await new Promise<void>((resolve) => waiting.push(resolve));
    try {
      return await call();
    } finally {
      unfinished--;
      waiting.shift()?.();
    }
  };
}
