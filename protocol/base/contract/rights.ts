/** Callers and their rights (rule A5). */

/**
 * `read` changes nothing, and sees no secret, key, content of a file or value of a setting. `deploy` also
 * changes the stacks of a user. `admin` may do everything.
 */
export const RIGHTS = ['read', 'deploy', 'admin'] as const;
export type Right = (typeof RIGHTS)[number];

/** A person or a CI job that has come in by an ssh key (rule A6). */
export interface User {
  name: string;
  role: Right;
  /** names of stacks; `pr-*` stands for all that begin with `pr-` */
  stacks: string[];
  /** domains that the user may give to services; `*.example.com` stands for all names one level below */
  domains: string[];
  /** the access rule that each such domain gets */
  access: string | null;
  /** folders of the hosts that the user may mount */
  mounts: string[];
}

export interface Caller {
  /** the client's own name for itself, which events repeat and nothing checks; null: it has given none */
  name: string | null;
  right: Right;
  /** only on the socket for users */
  user?: User | undefined;
}

/** With the value `read`, this header lowers the right of one request. No header raises a right. */
export const LOWER_RIGHT_HEADER = 'x-shoal-right';
export const CALLER_HEADER = 'x-shoal-caller';
export const MAX_CALLER_CHARACTERS = 64;
export const CALLER_NAME_PATTERN = new RegExp(`^[ -~]{1,${MAX_CALLER_CHARACTERS}}$`);
