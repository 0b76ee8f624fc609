/** The routes for users, and for the grants of their stacks. */
import type { Right, User } from './rights.ts';

export interface UserRoutes {
  /** Lists the users, and asks the operator hosts whom they admit. */
  'GET /users': { out: { users: UserInfo[]; notes: string[] } };
  /**
   * Adds a user, or replaces all keys and rights of the user with this name. Answers once the operator hosts
   * have it, or after 5 s.
   */
  'POST /users': { body: NewUser; out: UserChangeResult & { isNew: boolean; hosts: string[] } };
  /**
   * Removes a user, and ends its open connections. Answers once the operator hosts know that, or after 5 s.
   */
  'DELETE /users/:name': { out: UserChangeResult };
  /**
   * Changes the keys of a user or when they expire, and keeps its rights. Answers once the operator hosts
   * know that, or after 5 s.
   */
  'POST /users/:name': { body: UserUpdate; out: UserChangeResult };
  /** Lists the grants of all stacks, or those that apply to one. */
  'GET /grants': { query: { stack?: string }; out: GrantInfo[] };
  /** Adds grants to a stack, or to a pattern such as `pr-*`. */
  'POST /grants': { body: GrantRequest; out: GrantResult };
  /** Ends grants. Services keep what they have until a deploy drops it. */
  'POST /grants/revoke': { body: GrantRequest; out: GrantResult };
}

export interface NewUser {
  name: string;
  /** public keys, each as a line of `authorized_keys` */
  keys: string[];
  role: Right;
  stacks?: string[];
  domains?: string[];
  access?: string;
  mounts?: string[];
  /** how long the user is admitted; by default for ever */
  expiresMs?: number;
}

export interface UserInfo extends User {
  /** the fingerprints of its keys, as `ssh-keygen -l` prints them */
  fingerprints: string[];
  /** ISO time; null: never */
  expiresAt: string | null;
  /** the hosts that admit it now */
  hosts: string[];
}

export interface UserChangeResult {
  name: string;
  /** operator hosts that have not confirmed the change, and may admit the user as before */
  unconfirmed: string[];
  notes: string[];
}

export interface UserUpdate {
  /** replaces all keys */
  keys?: string[];
  /** how long the user is admitted from now on; null: for ever */
  expiresMs?: number | null;
}

export const GRANT_KINDS = ['port', 'domain', 'secret', 'config', 'network', 'volume'] as const;
export type GrantKind = (typeof GRANT_KINDS)[number];

/** Something that the deployers of a stack may give to its services. */
export interface Grant {
  kind: GrantKind;
  /**
   * a port as `[ADDRESS:]PORT[/udp]`, a domain as `[http://]NAME[/PATH]`, a volume as `NAME[/SUBPATH][:ro]`
   */
  name: string;
  /** the `shoal.access` with which an admin has deployed a domain */
  access?: string;
}

export interface GrantInfo extends Grant {
  /** a stack, or a pattern such as `pr-*` */
  stack: string;
  /** the services of the stack that use the granted thing now */
  usedBy: string[];
}

export interface GrantRequest {
  stack: string;
  grants: { kind: GrantKind; name: string }[];
}

export interface GrantResult extends GrantRequest {
  notes: string[];
}
