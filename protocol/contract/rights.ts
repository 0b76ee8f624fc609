/** Callers and their rights (rule A5). */

/** `read` changes nothing, and sees no secret, key, content of a file or value of a variable. `admin` may do everything. */
export type Right = 'read' | 'admin';

export interface Caller {
  /** the client's own name for itself, which events repeat and nothing checks; null: it has given none */
  name: string | null;
  right: Right;
}

/** With the value `read`, this header lowers the right of one request. No header raises a right. */
export const RIGHT_HEADER = 'x-shoal-right';
export const CALLER_HEADER = 'x-shoal-caller';
export const MOST_CALLER_CHARACTERS = 64;
export const CALLER_NAME = new RegExp(`^[ -~]{1,${MOST_CALLER_CHARACTERS}}$`);
