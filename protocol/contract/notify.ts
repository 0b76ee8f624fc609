/** Targets of alerts, the messages that they get, and the routes for both. No answer contains the address of a target. */
import type { Trouble, TroubleKind } from './troubles.ts';

/** A watcher gets no alerts. The mesh calls it regularly, and it raises its own alarm when the calls stop. */
export const TARGET_KINDS = ['webhook', 'ntfy', 'slack', 'discord', 'mail', 'watcher'] as const;
export type TargetKind = (typeof TARGET_KINDS)[number];

export interface Target {
  kind: TargetKind;
  url: string;
  /** recipients of mail */
  to?: string[] | undefined;
  /** sender of mail */
  from?: string | undefined;
  /** time between two calls of a watcher */
  everyMs?: number | undefined;
}

export interface AlertItem extends Omit<Trouble, 'kind' | 'severity' | 'subject'> {
  state: 'firing' | 'resolved' | 'test';
  kind: TroubleKind | 'test';
  severity?: Trouble['severity'];
  subject?: Trouble['subject'];
}

export interface AlertMessage {
  /** stays the same when a message is sent again */
  id: string;
  /** Unix ms */
  at: number;
  /** name of the host that tells */
  from: string;
  /** the cause of one incident, and then its consequences; empty for a watcher */
  items: AlertItem[];
}
