/** What shoal says about a change. Programs decide by kind, subject and level, since the words may change. */

export interface Finding {
  kind: FindingKind;
  subject: { type: 'stack' | 'service' | 'domain' | 'volume'; name: string };
  level: FindingLevel;
  /** one whole line, as in `notes` */
  text: string;
}

/**
 * `info` needs no action, or is not new, so only `--verbose` prints it. A `warning` is a fault that does not stop this change. For `ask`,
 * the command asks a person first. `refuse` stops the change, and the API answers with an error then.
 */
export type FindingLevel = 'info' | 'note' | 'warning' | 'ask' | 'refuse';

/** Later releases may add kinds. */
export type FindingKind =
  | 'anonymous-volume'
  | 'beside-compose'
  | 'lost-mount'
  | 'next-run'
  | 'unknown-setting';
