import pLimit from 'p-limit';

/**
 * Runs the periodic writes to the data folder one after another. Each call to a hung disk blocks one of
 * Node's four IO threads, and the agent needs the others to reload its state and to program the network.
 */
export const queueDiskWrite = pLimit(1);
