/** The agent words this note, and the command line asks with it at a terminal. */
export const unmountedNote = (service: string, volume: string): string =>
  `${service} no longer mounts ${volume}, so it runs without those files. The volume is kept`;
