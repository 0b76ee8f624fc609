/** The API that compares the sources of bind mounts on the client's machine with those on the hosts. */
import type { FileInput } from './files.ts';
import type { PartialDeploy } from './partial-deploy.ts';
import type { ServiceSpec } from './spec.ts';

export interface ClientFileRoutes {
  /**
   * Refuses with BAD_SPEC if a task of this deploy would get an empty folder in place of the client's files,
   * or of a path in `required`. Changes nothing. `notes` name the mounts for which tasks get a host's files
   * instead of the client's.
   */
  'POST /deploy/local-files': {
    body: {
      stack: string;
      services: ServiceSpec[];
      prune?: boolean;
      files?: FileInput[];
      local: ClientBindSource[];
      required?: string[];
    } & PartialDeploy;
    out: { notes: string[] };
  };
  /** Lists those of the client's files and folders that this host has too. Changes nothing. */
  'POST /deploy/live-folders': {
    body: { folders: CopiedPath[] };
    out: DirectMountStatus[];
  };
}

/** A file or folder on the client's machine that is sent as a copy. */
export interface CopiedPath {
  /** `KIND NAME` of the config or secret with the copy */
  key: string;
  path: string;
  /** as in `ClientBindSource` */
  inode: string;
}

export interface DirectMountStatus {
  folder: CopiedPath;
  /** the last deploy has mounted this path itself, rather than a copy */
  isLive: boolean;
  /** every task that uses the copy also sees this path */
  isSeenByAll: boolean;
  /** this host cannot mount it, because of SELinux, snap or a link that leads out of it */
  needsCopy?: boolean;
}

/** The source of a bind mount that is a file, or a folder with files, on the client's machine. */
export interface ClientBindSource {
  path: string;
  /** the path as the compose file has it */
  written: string;
  isFile: boolean;
  /** the path is relative, or lies in the folder of the compose file */
  isOfProject: boolean;
  /** `DEVICE:INODE:BIRTH`, by which the agent tells whether it sees the same file as the client */
  inode: string;
  /** the services whose image is built from this folder */
  builtInto?: string[];
}
