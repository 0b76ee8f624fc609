/** Paths of bind mounts. */

/**
 * Matches system paths and sockets. Each host has its own, so a task that writes there is not tied to a host,
 * unless its service lists the path as data (rule D6). Narrowing this list would move tasks in an upgrade.
 */
const SYSTEM =
  /^\/$|^\/(?:proc|sys|dev|run|etc|boot|usr|bin|sbin|lib\w*|var\/run|var\/lib\/(?:docker|containerd))(?:\/|$)|\.sock$/;

export const isSystemPath = (path: string): boolean => SYSTEM.test(path);

/** True for the paths of the kernel and for sockets, which hold no files of users. */
export const isKernelOrSocketPath = (path: string): boolean =>
  /^\/$|^\/(?:proc|sys|dev|run|var\/run)(?:\/|$)|\.sock$/.test(path);

/**
 * True for a system path at which a user may keep data. That excludes the paths of the kernel, of Docker and
 * of the time zone.
 */
export const isSystemDataPath = (path: string): boolean =>
  isSystemPath(path) &&
  !isKernelOrSocketPath(path) &&
  !/^\/(?:var\/lib\/(?:docker|containerd)|(?:usr\/)?lib\/modules|etc\/(?:localtime|timezone))(?:\/|$)/.test(
    path,
  );

/**
 * True for paths such as `/library`, which `isSystemPath` matches only because its pattern also covers
 * `/lib64`.
 */
export const isLibLookalikePath = (path: string): boolean => /^\/lib(?!(?:x?32|64|exec)?(?:\/|$))/.test(path);

/** Normalizes an absolute path: without `.`, `..` and needless slashes. One folder must not count as two. */
export function cleanPath(path: string): string {
  const parts: string[] = [];
  for (const part of path.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  return `/${parts.join('/')}`;
}

/** True if the path lies below the folder, or is the folder itself. */
export const isPathWithin = (path: string, folder: string): boolean =>
  folder === '/' || `${path}/`.startsWith(`${folder}/`);

/**
 * True if a name as in `shoal volume ls` is that of a bind mount. Names of named volumes contain no slash.
 */
export const isBindPath = (name: string): boolean => name.startsWith('/');

/** True for the types of file systems that other machines may have too. */
export const isNetworkFileSystem = (type: string): boolean =>
  /^(nfs4?|cifs|smb3?|9p|ceph|glusterfs|fuse\..+)$/.test(type);

/**
 * True if a volume of this driver, with this `type` among its options, is the same on every host. Plugins
 * count as file servers.
 */
export const isRemoteVolumeDriver = (driver: string, type = ''): boolean =>
  driver !== 'local' || isNetworkFileSystem(type);

/** Docker's bind propagation modes: how later mounts below a folder spread between host and container. */
export const BIND_PROPAGATIONS = ['private', 'rprivate', 'shared', 'rshared', 'slave', 'rslave'] as const;
