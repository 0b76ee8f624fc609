/**
 * Reads the sentences that older rows and agents have in place of kinds. No other file may base a decision on
 * the text of shoal's own messages. The texts here are fixed copies: they stay as they are when a message is
 * reworded.
 */
import type { FailureKind } from '../contract/errors.ts';
import type { ChangeKind, DeployChangeItem, DeployResult, SpecDifference } from '../contract/results.ts';
import type { FailureReason, FailureRecord, TaskReason } from '../reasons/reason.ts';

/** Texts of a claim, as release 0.1 has stored them. */
export interface LegacyClaimTexts {
  /** why the task waits, failed or was released */
  note: string;
  /** why the attempt before this one failed, and on which host */
  failure?: string | undefined;
  /** set if the service is in a crash loop on the claim's host */
  quarantine?: string | undefined;
}

export interface TaskReasons {
  reason: TaskReason | undefined;
  lastFailure: FailureRecord | undefined;
  crashLoop: FailureRecord | undefined;
}

/** Reasons as read from a row. A kind that only later versions know is undefined. */
interface Typed {
  reason: TaskReason | undefined;
  lastFailure: Read | undefined;
  crashLoop: Read | undefined;
}
type Read = Omit<FailureRecord, 'reason'> & { reason: FailureReason | undefined };

export function readClaimReasons(typed: Typed, lines: LegacyClaimTexts): TaskReasons {
  const isFailure = isOfFailure(lines);
  return {
    reason: typed.reason ?? (lines.note === '' ? undefined : { kind: 'told', text: lines.note, isFailure }),
    lastFailure: failedBy(typed.lastFailure, lines.failure),
    crashLoop: failedBy(typed.crashLoop, lines.quarantine),
  };
}

function failedBy(read: Read | undefined, line: string | undefined): FailureRecord | undefined {
  if (read?.reason) return { ...read, reason: read.reason };
  return line === undefined ? undefined : { times: 1, reason: { kind: 'told', text: line } };
}

/**
 * True if the note repeats the failure. Then both lines end with the same cause; `failure`
 * begins with the name of its host.
 */
const isOfFailure = ({ note, failure }: LegacyClaimTexts): boolean =>
  failure !== undefined && note.startsWith(failure.slice(failure.indexOf(': ') + 2));

const kindBy = <Kind>(words: [Kind, RegExp][], text: string): Kind | undefined =>
  words.find(([, form]) => form.test(text))?.[0];

/** Recognizes those change texts of release 0.5 on which some decision depends. */
const CHANGES: [ChangeKind, RegExp][] = [
  ['replicas', /^replicas /],
  ['started', /^started$/],
  ['stopped', /^stopped$/],
  ['domains', /^(label shoal\.)?host$/],
  ['config', /^config /],
  ['secret', /^secret /],
];

function olderChange(text: string): DeployChangeItem {
  const kind = kindBy(CHANGES, text) ?? 'setting';
  return kind === 'config' || kind === 'secret'
    ? { kind, text, names: text.split(/,? /).slice(1) }
    : { kind, text };
}

type Changes = Pick<DeployResult, 'changes' | 'changeList'>;

export const changeListOf = ({ changeList, changes = [] }: Changes): DeployChangeItem[] =>
  changeList ?? changes.map(olderChange);

export const hasChangeOfKind = (result: Changes, kind: ChangeKind): boolean =>
  changeListOf(result).some((one) => one.kind === kind);

/** Reads what a stored deploy has changed besides the containers. */
export const otherChangesOf = ({ rest, restKinds }: { rest: string[]; restKinds: string[] | undefined }) =>
  rest.map((text, at) => ({ kind: restKinds?.[at] ?? olderChange(text).kind, text }));

/** An agent of 0.5 does not say which mounts and networks have options, so all of them count as private. */
const PRIVATE_KEYS =
  /^(environment|(container )?label|command|entrypoint|healthcheck test|log driver options|mounts|networks|resources reservations devices)\b/;

export const isSensitiveDifference = ({ key, isPrivate }: SpecDifference): boolean =>
  isPrivate ?? PRIVATE_KEYS.test(key);

const FAILURES: [FailureKind, RegExp][] = [
  ['unknown-route', /there is no such endpoint$/],
  ['unknown-key', /^request body: value: Unrecognized key/],
  ['wrong-host', /^--host /],
  ['service-stopped', /^\S+ is stopped: `shoal start \S+` starts it$/],
  ['still-starting', /its agent is still starting: try again in a few seconds$/],
  ['still-leased', /may not have paused its tasks yet/],
  ['no-mirror', /cannot copy by blocks: that needs Linux/],
];

export const failureKindFromMessage = (message: string): FailureKind | undefined => kindBy(FAILURES, message);

/** True for the answer of a release that has no `shoal connect`. */
export const isNoSuchCommandError = (said: string): boolean => said.startsWith('no such command');

export const rollbackCause = ({ why, isOfRequests }: { why: string; isOfRequests: boolean | undefined }) => ({
  why,
  isOfRequests: isOfRequests ?? why.includes('failed with the new release'),
});

export const isCleanExit = ({
  text,
  cleanEnds,
}: {
  text: string;
  cleanEnds?: number | undefined;
}): boolean => (cleanEnds === undefined ? text.startsWith('exited with code 0') : cleanEnds > 0);

/** True if the reason of a standby host says that it only has to wait. */
export const isStandbyWaiting = (reason: string): boolean => / yet$|is checking the images$/.test(reason);
