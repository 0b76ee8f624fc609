/** Identifies a file, so that the client and a host can tell whether they see the same one. */

export const fileIdentity = ({
  dev,
  ino,
  birthtimeMs,
}: Record<'dev' | 'ino' | 'birthtimeMs', number>): string => `${dev}:${ino}:${birthtimeMs}`;

/** Removes the device number from a file's identity, since a reboot may change it. */
export const identityWithoutDevice = (inode: string): string => inode.slice(inode.indexOf(':') + 1);
