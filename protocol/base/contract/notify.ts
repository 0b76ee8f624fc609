/**
 * Targets of alerts, the messages that they get, and the routes for both. No answer contains the address of a
 * target.
 */
import type { Problem, ProblemKind } from './problems.ts';

/** A watcher gets no alerts. The mesh calls it regularly, and it raises its own alarm when the calls stop. */
export const ALERT_TARGET_KINDS = ['webhook', 'ntfy', 'slack', 'discord', 'mail', 'watcher'] as const;
export type AlertTargetKind = (typeof ALERT_TARGET_KINDS)[number];

export interface AlertTarget {
  kind: AlertTargetKind;
  url: string;
  /** recipients of mail */
  to?: string[] | undefined;
  /** sender of mail */
  from?: string | undefined;
  /** a server without STARTTLS gets no mail, not even a notice without details; a target of 0.8 lacks this */
  requiresTls?: boolean | undefined;
  /** time between two calls of a watcher */
  everyMs?: number | undefined;
}

export interface AlertItem extends Omit<Problem, 'kind' | 'severity' | 'subject'> {
  state: 'firing' | 'resolved' | 'test';
  kind: ProblemKind | 'test';
  severity?: Problem['severity'];
  subject?: Problem['subject'];
  /** the screen of the subject, if the console is published */
  link?: string;
}

export interface AlertMessage {
  /** stays the same when a message is sent again */
  id: string;
  /** Unix ms */
  at: number;
  /** name of the host that sends the message */
  from: string;
  /** what visitors get, such as `shop.example.com is down: ...` */
  outages?: string[] | undefined;
  /** for each incident its cause, and then its consequences; empty for a watcher */
  items: AlertItem[];
}

/** The longest pause. Each pause ends by itself, so that nobody forgets one. */
export const MAX_ALERT_PAUSE_MS = 30 * 86_400_000;

export interface ListedAlertTarget {
  name: string;
  /** null: this host cannot read the target, as a worker never can */
  kind: AlertTargetKind | null;
  /** time between two calls of a watcher; null for other kinds */
  everyMs: number | null;
  /** Unix ms; null: not paused */
  pausedUntil: number | null;
  /** Unix ms of the last alert that it took; null: none yet, and always for a watcher */
  lastSentAt: number | null;
  /** why the last try has failed; null: it has not */
  error: string | null;
  /** number of messages that are still to be sent */
  waiting: number;
  /** names of the removed hosts that could read the address */
  exposedTo: string[];
}

export interface AlertTestResult {
  name: string;
  /** null: the target took the message */
  error: string | null;
}

export interface AlertRoutes {
  /** Lists what is wrong in the mesh now, the critical problems first. */
  'GET /alerts': { out: Problem[] };
  /**
   * Mutes the alerts of the present problems whose subject or kind is `name`, for `forMs`. 0 unmutes them.
   * `names` has each as `KIND:SUBJECT`.
   */
  'POST /alerts/mute': { body: { name: string; forMs: number }; out: { names: string[] } };
  /** Lists the targets of alerts, without their addresses. */
  'GET /notify': { out: ListedAlertTarget[] };
  /**
   * Stores a target of alerts, encrypted. The default of `kind` follows from `url`, and that of `name` from
   * the kind. A given `name` replaces the target that has it. `to` and `from` are for mail, `everyMs` is for
   * a watcher.
   */
  'POST /notify': {
    body: {
      url: string;
      name?: string;
      kind?: AlertTargetKind;
      to?: string[];
      from?: string;
      everyMs?: number;
    };
    out: { name: string; kind: AlertTargetKind; replaced: boolean; notes: string[] };
  };
  /** Removes a target of alerts, and drops the messages that wait for it. */
  'DELETE /notify/:name': { out: { removed: string } };
  /**
   * Sends a test message from this host to the targets in `names`, by default to all. Takes up to 10 s, and
   * for mail up to 90 s.
   */
  'POST /notify/test': { body: { names?: string[] }; out: AlertTestResult[] };
  /**
   * Pauses the targets in `names`, by default all but watchers. With 0 as `forMs` it ends their pause.
   * `until` is Unix time in ms.
   */
  'POST /notify/pause': {
    body: { names?: string[]; forMs: number };
    out: { names: string[]; until: number };
  };
}
