/** Counts the core's costly work. No decision reads these counters: the simulator turns them into time. */

export interface WorkCounters {
  steps: number;
  viewedSlots: number;
  /** hosts that were ranked, once for each slot */
  rankedHosts: number;
  /** tasks that were counted into the load of a candidate */
  countedTasks: number;
}

export const createWorkCounters = (): WorkCounters => ({
  steps: 0,
  viewedSlots: 0,
  rankedHosts: 0,
  countedTasks: 0,
});
