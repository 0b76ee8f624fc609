/**
 * Joins with the invite in `--invite-file`, and keeps trying until this host is a member or is refused
 * (rule T15).
 */
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { ApiError } from '../../base/api-error.ts';
import type { Identity } from '../../base/keys/keys.ts';
import { errorText } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { createBackoff, settledWithin } from '../../base/waiting.ts';
import {
  type InviteFromFile,
  inviteIdOf,
  markInviteSpent,
  readInviteFile,
  whyInviteSpent,
} from './invite-file.ts';
import { JOIN_RETRY_BUDGET_MS } from './timeouts.ts';

const MIN_PAUSE_MS = 2_000;
const MAX_PAUSE_MS = 120_000;
const USED = 'this host has been a member or has left since it got this invite';

export interface JoinHooks {
  /** true while this host is no member, and no change of its membership is under way */
  isFree(): boolean;
  join(invite: string): Promise<{ notes?: string[] }>;
}

export class AutoJoiner {
  /** one line on why this host has not joined */
  notice: string | null = null;
  readonly #file: string;
  readonly #dataDir: string;
  readonly #log: Log;
  readonly #pauses = createBackoff(MIN_PAUSE_MS, MAX_PAUSE_MS);
  /** reasons by invite, in case the disk cannot be written */
  readonly #used = new Map<string, string>();
  #next = { id: '', at: 0 };
  #running: Promise<void> | null = null;

  constructor(file: string, dataDir: string, log: Log) {
    this.#file = file;
    this.#dataDir = dataDir;
    this.#log = log;
  }

  /** Watches the file whenever this host is no member, until the returned function is called. */
  start(joiner: JoinHooks): () => void {
    const look = (): void => {
      if (this.#running || !joiner.isFree()) return;
      this.#running = this.#look(joiner)
        .catch((error) => this.#say('is waiting for', errorText(error)))
        .finally(() => {
          this.#running = null;
        });
    };
    look();
    return everySeconds(1, look);
  }

  /** Waits for the running attempt to end, so that a command gets its turn while the mesh does not answer. */
  async betweenAttempts(): Promise<void> {
    if (this.#running) await settledWithin(this.#running, 2 * JOIN_RETRY_BUDGET_MS);
  }

  /**
   * Marks the invites as used, so that this host does not join again. Call this before a membership ends. The
   * file may have got another invite since this host joined.
   */
  stayOut(identity: Identity | undefined): void {
    const inFile = tryOr(undefined, () => readInviteFile(this.#file).id);
    for (const id of new Set([identity && inviteIdOf(identity), inFile])) if (id) this.#markUsed(id, USED);
  }

  async #look(joiner: JoinHooks): Promise<void> {
    const invite = readInviteFile(this.#file);
    const why = this.#used.get(invite.id) ?? whyInviteSpent(this.#dataDir, invite.id);
    if (why !== undefined) return this.#say('will not use', `${why}; to join, save a new invite there`);
    if (invite.id !== this.#next.id) {
      this.#pauses.reset();
      this.#say('is joining with', 'waiting for the mesh to answer', 'info');
    } else if (performance.now() < this.#next.at) return;
    await this.#attempt(joiner, invite);
    this.#next = { id: invite.id, at: performance.now() + this.#pauses.next() };
  }

  async #attempt(joiner: JoinHooks, { id, text }: InviteFromFile): Promise<void> {
    try {
      const { notes = [] } = await joiner.join(text);
      this.#markUsed(id, USED);
      this.notice = null;
      this.#log('info', `this host has joined the mesh with the invite in ${this.#file}`);
      for (const note of notes) this.#log('warn', note);
    } catch (error) {
      // An invite that has expired only by this host's clock is tried again, since the clock may not be set
      // yet.
      const isFinal = error instanceof ApiError && error.failure.kind === 'invite-refused';
      if (isFinal) this.#markUsed(id, error.message);
      else this.#say('keeps trying', errorText(error));
    }
  }

  #markUsed(id: string, why: string): void {
    this.#used.set(id, why);
    try {
      markInviteSpent(this.#dataDir, id, why);
    } catch (error) {
      this.#log('warn', `delete ${this.#file}, or this host may use it after a restart: ${errorText(error)}`);
    }
  }

  #say(action: string, why: string, level: 'info' | 'warn' = 'warn'): void {
    const line = `this host ${action} the invite in ${this.#file}: ${why}`;
    if (line !== this.notice) this.#log(level, line);
    this.notice = line;
  }
}
