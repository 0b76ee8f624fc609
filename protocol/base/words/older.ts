/**
 * Reads the sentences that older rows and agents have in place of kinds. No other file may decide by shoal's own words.
 * The words here are frozen copies: they stay as they are when a message is reworded.
 */
import type { Failed, Failure, Reason } from '../reasons/reason.ts';

/** Texts of a claim, as release 0.1 has stored them. */
export interface Lines {
  /** why the task waits, failed or was released */
  note: string;
  /** why the attempt before this one failed, and on which host */
  failure?: string | undefined;
  /** set if the service is in a crash loop on the claim's host */
  quarantine?: string | undefined;
}

export interface Reasons {
  reason: Reason | undefined;
  lastFailure: Failed | undefined;
  crashLoop: Failed | undefined;
}

/** Reasons as read from a row. A kind that only later versions know is undefined. */
interface Typed {
  reason: Reason | undefined;
  lastFailure: Read | undefined;
  crashLoop: Read | undefined;
}
type Read = Omit<Failed, 'reason'> & { reason: Failure | undefined };

export function reasonsOf(typed: Typed, lines: Lines): Reasons {
  const isFailure = isOfFailure(lines);
  return {
    reason: typed.reason ?? (lines.note === '' ? undefined : { kind: 'told', text: lines.note, isFailure }),
    lastFailure: failedBy(typed.lastFailure, lines.failure),
    crashLoop: failedBy(typed.crashLoop, lines.quarantine),
  };
}

function failedBy(read: Read | undefined, line: string | undefined): Failed | undefined {
  if (read?.reason) return { ...read, reason: read.reason };
  return line === undefined ? undefined : { times: 1, reason: { kind: 'told', text: line } };
}

/**
 * True if the note repeats the failure. Then both lines end with the same cause; `failure`
 * begins with the name of its host.
 */
const isOfFailure = ({ note, failure }: Lines): boolean =>
  failure !== undefined && note.startsWith(failure.slice(failure.indexOf(': ') + 2));
