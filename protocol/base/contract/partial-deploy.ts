/** The API for deploying only a part of a compose file (rule C56). */
import type { CopiedPath } from './local-files.ts';
import type { ServiceSpec } from './spec.ts';

/** Further keys of a deploy. All names are full names, such as `shop_web`. */
export interface PartialDeploy {
  /** services of the file that are not sent: they stay as they are, also with `prune` */
  alsoInFile?: string[];
  /**
   * the services that the user has named; the others that are sent are their dependencies, and keep their
   * digests
   */
  named?: string[];
  /** replaces the containers of the named services, or of all without `named`, even if nothing has changed */
  renew?: boolean;
  /** the containers that this deploy replaces leave their anonymous volumes behind */
  renewAnonymous?: boolean;
  /**
   * runs finished jobs again if they are named, or if they have a bind mount and the caller is an admin, even
   * if no service waits for them
   */
  rerun?: boolean;
  /**
   * the sources of bind mounts that depend on the client's folder, each as the file has it; a service that
   * the caller may not change keeps its stored ones
   */
  checkout?: Record<string, string>;
  /**
   * files and folders that the agent's host mounts in place of their copies in `files`; ignored for a
   * deployer
   */
  liveFolders?: CopiedPath[];
  /**
   * files and folders that the agent's host only watches, to report an outdated copy; ignored for a deployer
   */
  copiedPaths?: CopiedPath[];
  project?: ComposeFileFacts;
}

/** What the compose files say besides their services. The guards use it for their findings. */
export interface ComposeFileFacts {
  /** the stack that the folder or `name:` gives */
  ownStack?: string;
  /** by service; without them, each variable of a container that loses its value needs consent */
  variables?: Record<string, ServiceVariables>;
  /** has no effect */
  mayBeEmpty?: string[];
}

/** The variables that the files use for one service. An optional env file counts as one: `env_file PATH`. */
export interface ServiceVariables {
  /** those whose values make a difference */
  set: string[];
  unset: string[];
  /**
   * the entries of its environment that use unset variables, each as the texts around these: `URL=db://`,
   * `@db`
   */
  entries: { unset: string[]; around: string[] }[];
  untrackedFiles?: UntrackedEnvFile[];
  filled?: FilledPlace[];
}

/** Where the value of a variable is in a setting or config. Failures show its name instead. */
export interface FilledPlace {
  name: string;
  /** a hash of the text that has the value */
  textHash: string;
  from: number;
  to: number;
}

/** An env file that git does not track, so each checkout has its own copy. */
export interface UntrackedEnvFile {
  /** as the compose file writes it */
  path: string;
  /** a hash that tells this copy from other people's; it says nothing of the content */
  copy: string;
  /** the variables that it sets */
  names: string[];
}

export const ENV_FILE_MARK = 'env_file ';

export interface TagLookupRoutes {
  /**
   * Looks up the image tags that a deploy of these services would look up. It changes no container, but the
   * next deploy gives the digests to services with data too.
   */
  'POST /deploy/tags': { body: { stack: string; services: ServiceSpec[] }; out: CheckedTag[] };
}

interface CheckedTag {
  image: string;
  digest: string | null;
  /** why there is no digest */
  why: string | null;
}
