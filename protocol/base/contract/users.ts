/** The routes for users. */
import type { Right, User } from './rights.ts';

export interface UserRoutes {
  /** Lists the users, and asks the operator hosts whom they admit. */
  'GET /users': { out: { users: UserInfo[]; notes: string[] } };
  /** Adds a user, or replaces all keys and rights of the user with this name. Answers once the operator hosts have it, or after 5 s. */
  'POST /users': { body: NewUser; out: UserChange & { isNew: boolean; hosts: string[] } };
  /** Removes a user, and ends its open connections. Answers once the operator hosts know that, or after 5 s. */
  'DELETE /users/:name': { out: UserChange };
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
  /** of its keys, as `ssh-keygen -l` prints them */
  fingerprints: string[];
  /** ISO time; null: never */
  expiresAt: string | null;
  /** the hosts that admit it now */
  hosts: string[];
}

export interface UserChange {
  name: string;
  /** operator hosts that have not confirmed the change, and may admit the user as before */
  unconfirmed: string[];
  notes: string[];
}
