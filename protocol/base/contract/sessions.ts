/** Requests of the API that connect a client to a container. */

export interface ExecRequest {
  /** SERVICE, SERVICE.REPLICA, a task's name or a container's id (at least 12 characters) */
  target: string;
  command: string[];
  /** NAME=value */
  env?: string[];
  workingDir?: string;
  user?: string;
  tty?: boolean;
  input?: boolean;
  size?: { columns: number; rows: number };
}

/**
 * The limit of forwarded connections of one agent. They share the streams of its socket and of its links with
 * failovers.
 */
export const MAX_FORWARDED_CONNECTIONS = 64;

export interface PortForwardRequest {
  /** a task or container, as in ExecRequest */
  target: string;
  /** the TCP port in the container */
  port: number;
  /**
   * checks the request without connecting, and returns JSON with the `target` to use: one replica if the
   * service has volumes
   */
  dryRun?: boolean;
}

export interface PortForwardPlan {
  target: string;
}

export interface FileCopyRequest {
  /** a task or container, as in ExecRequest */
  target: string;
  /**
   * look: returns ContainerPathStat as JSON, or null; read: returns a tar of the path; write: unpacks a tar
   * into that folder
   */
  action: 'look' | 'read' | 'write';
  /** absolute path in the container */
  path: string;
}

export interface VolumeTarRequest {
  volume: string;
  /**
   * read: returns the files; write: replaces them by a tar, plain or with gzip or zstd, and returns
   * RestartedTask[] as JSON
   */
  action: 'read' | 'write';
  /** default: the host with the data; for a new volume, the host that is asked */
  host?: string;
  /**
   * Shell commands that run before and after `read`, in a task with the volume. If either is given, the tasks
   * are not paused.
   */
  before?: string;
  after?: string;
}

/** A task that starts again after a restore. */
export interface RestartedTask {
  serviceId: string;
  /** as in TaskInfo */
  slot: string;
  /** its container before the restore */
  containerId: string | null;
}

export interface ImageUploadRequest {
  image: string;
}

export interface VolumeMoveRequest {
  volume: string;
  /** name or id of the target host; default: the host that suits the volume's tasks best */
  to?: string;
  /** bandwidth limit */
  bytesPerSecond?: number;
}

export interface ContainerPathStat {
  name: string;
  isFolder: boolean;
  /** true for a device, a pipe or a socket, which a copy must not replace */
  isSpecial: boolean;
  /** absolute target of a link, else null */
  linkTarget: string | null;
}
