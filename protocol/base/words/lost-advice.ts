/** Describes the ways to end the wait for a lost volume, for the agent and the command line. */
export const lostVolumeAdvice = (volume: string, isOnEachHost: boolean): string =>
  isOnEachHost
    ? `run \`shoal volume restore ${volume} --host HOST < FILE\` for each host that had data, then \`shoal volume forget ${volume}\``
    : `run \`shoal volume restore ${volume} < FILE\`, or start empty with \`shoal volume forget ${volume}\``;
