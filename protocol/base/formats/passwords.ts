/**
 * Recognises values that may be passwords. A plan may appear in the log of a CI job, so it hides them even if
 * an admin asks for the other values.
 */

/** Values of variables, labels and options with such names may be secret. */
const SECRET = /pass|pwd|secret|token|key|credential/i;
/** Values that have a password in them: `--requirepass x`, `password=x`, `postgres://ann:x@db`. */
const HAS_SECRET = /(pass(word|wd)?|pwd|secret|token|key)["']?[\s=:,]|:[^/:@\s]+@/i;

export const REDACTED_TEXT = '(hidden)';

export const looksSecret = (name: string, value: string): boolean =>
  SECRET.test(name) || HAS_SECRET.test(value);
