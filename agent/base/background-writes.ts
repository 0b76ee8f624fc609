/**
 * Runs the periodic writes to the data folder one after another. Each call to a hung disk blocks one of
 * Node's four IO threads, and the agent needs the others to reload its state and to program the network.
 */
let last: Promise<unknown> = Promise.resolve();

export function queueDiskWrite<T>(write: () => Promise<T>): Promise<T> {
  const result = last.then(write);
  last = result.catch(() => undefined);
  return result;
}
