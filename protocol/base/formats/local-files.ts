/** Identifies a file, so that the client and a host can tell whether they see the same one. */

export const inodeOf = ({ dev, ino, birthtimeMs }: Record<'dev' | 'ino' | 'birthtimeMs', number>): string =>
  `${dev}:${ino}:${birthtimeMs}`;

/** A reboot may change the number of a device. */
export const withoutDevice = (inode: string): string => inode.slice(inode.indexOf(':') + 1);
