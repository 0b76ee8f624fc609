/**
 * Log lines that checks, counters or programs look for, by the `kind` in the line's data. The sentences are
 * for people and may change. Other lines use `log` directly.
 */
import { log, type State } from './state.ts';

export const LOG_NOTICES = {
  'accusation-refuted': ['info', 'other hosts suspected that this host was down: told them that it is alive'],
  'life-lost': [
    'warn',
    'other hosts have records from this host that are missing from its own store: publishing all records again',
  ],
  'removal-ignored': [
    'warn',
    'this host ignores its removal by the other side of a partition: if that side is still running there are two meshes, so run `shoal leave --force` and `shoal join` on the hosts of one side',
  ],
  'row-aside': ['warn', 'a change from another host is held back: the clock of that host is too far ahead'],
  'store-failed': ['error', 'the store cannot be written: this host is read-only. Check its disk.'],
  'engine-gone': ['warn', 'the container engine does not answer'],
  'tombstones-collected': [
    'info',
    'deleted the records of removed services, since all hosts have confirmed their removal',
  ],
  'step-failed': ['error', 'internal error: the input that caused it was dropped'],
} as const;

export type LogNoticeKind = keyof typeof LOG_NOTICES;

export function logNotice(state: State, kind: LogNoticeKind, data: Record<string, unknown> = {}): void {
  const [level, text] = LOG_NOTICES[kind];
  log(state, level, text, { kind, ...data });
}
