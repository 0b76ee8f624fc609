/**
 * The work on data that this agent does now, so that it does none twice at once. A lock ends with its agent.
 */
export const createDataLocks = () => ({
  /** the volumes of each move, by the signal that aborts when the move is given up or ends */
  moved: new Map<AbortSignal, readonly string[]>(),
  /** the snapshots that exist, by purpose and volume */
  snapshots: new Set<string>(),
  /** volumes that a backup on a schedule copies or reads */
  backedUp: new Set<string>(),
  /** stacks with a drill */
  drilled: new Set<string>(),
  /** stacks that replace a Compose project */
  replaced: new Set<string>(),
});

export type DataLocks = ReturnType<typeof createDataLocks>;
