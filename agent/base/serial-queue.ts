export type SerialQueue = <T>(work: () => Promise<T>) => Promise<T>;

/** Returns a function that runs pieces of work one after the other, in the order of the calls. */
export function createSerialQueue(): SerialQueue {
  let last: Promise<unknown> = Promise.resolve();
  return (work) => {
    const result = last.then(work);
    last = result.catch(() => undefined);
    return result;
  };
}
