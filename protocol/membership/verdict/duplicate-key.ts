/**
 * Detects two live hosts with one key, as after a disk or a machine's image was copied (rule V6).
 *
 * Each start of an agent has a nonce. The host record contains it, next to the nonce last heard from another
 * host with the same key. When a host finds its own present nonce named by another host, both are alive, and
 * the lower nonce keeps the key.
 */

import { tryOr } from '../../base/failures/try-or.ts';
import type { HostId, SocketAddress } from '../../base/identity.ts';
import { log, type State } from '../../base/state.ts';
import type { Millis } from '../../base/time.ts';
import { decode } from '../../base/wire/codec.ts';
import { type HostBody, hostKind, MAX_AGENT_START_COUNT } from '../../rows/records/host.ts';
import type { Row } from '../../rows/records/row.ts';
import { rowFingerprint } from '../../rows/records/table.ts';

export interface DuplicateKeyState {
  /**
   * nonce in a newer host record with this host's key; it may also come from an earlier start of this host
   * itself
   */
  heard: string | undefined;
  /** the highest incarnation heard in any record with this host's key */
  incarnation: number;
  /**
   * added to the nonce when another record has the very same one: a machine was resumed twice from one memory
   * snapshot
   */
  suffix: string;
  /** the other live host, if that one keeps the key: this host has to leave */
  stayer: { epoch: number; at: string } | null;
  /** the other live host, if that one has to leave */
  leaver: { nonce: string; at: string; since: Millis } | null;
  /**
   * lower limit for this agent's count of starts, in seconds since 1970: above the count of any other host
   * that has or had this key
   */
  starts: number | undefined;
  /** true once this host has left the mesh: no input changes anything any more */
  isOut: boolean;
}

export const createDuplicateKeyState = (): DuplicateKeyState => ({
  heard: undefined,
  incarnation: 0,
  suffix: '',
  stayer: null,
  leaver: null,
  starts: undefined,
  isOut: false,
});

/**
 * Returns the nonce of an agent's start. It begins with the time, so the host that started earlier keeps the
 * key: usually the original, not its copy.
 */
export const createStartNonce = (wall: Millis, chance: number): string =>
  `${Math.max(0, Math.floor(wall)).toString(36).padStart(WALL_DIGITS, '0')}-${chance.toString(36)}`;

const WALL_DIGITS = 9;
/** Reads the time from a nonce, which another host wrote and which may contain anything. */
function wallOf(nonce: string): Millis {
  const wall = Number.parseInt(nonce.slice(0, WALL_DIGITS), 36);
  return Number.isSafeInteger(wall) ? boundedWall(wall) : 0;
}
/** Limit of times whose seconds are sure to fit into the 32 bits of a start count. */
const MAX_WALL_MS = 4_000_000_000_000;
export const boundedWall = (wall: Millis): Millis => (wall < MAX_WALL_MS ? wall : 0);

export const ownStartNonce = ({ facts, membership }: State): string => facts.nonce + membership.twin.suffix;

/**
 * Handles a host record that is signed with this host's own key. `isNews` is true if it is newer than
 * all that this host has written.
 */
export function onRecordWithOwnKey(state: State, row: Row, isNews: boolean): void {
  const { twin } = state.membership;
  const body = readBody(row, state.self);
  const own = ownStartNonce(state);
  if (!body) return;
  if (isNews) twin.incarnation = Math.max(twin.incarnation, body.incarnation);
  if (body.nonce === undefined || body.nonce === '') return;
  if (body.nonce === own) {
    if (isNews) twin.suffix = `.${rowFingerprint(row).join('.')}`;
    return;
  }
  if (isNews) noteOther(state, body.nonce);
  if (body.twin !== own) return;
  if (body.nonce < own) twin.stayer = { epoch: row.epoch, at: placeOf(body) };
  else {
    noteLeaver(state, body, body.nonce);
    countPast(state, body);
  }
}

/**
 * Notes the other nonce and raises the own count of starts above the other host's. Receivers drop datagrams
 * with a lower count, and the other host may never announce that it leaves.
 */
function noteOther({ membership: { twin }, wall }: State, nonce: string): void {
  if (twin.heard === nonce) return;
  twin.heard = nonce;
  setStarts(twin, 1 + Math.max(twin.starts ?? 0, Math.floor(Math.max(wall, wallOf(nonce)) / 1_000)));
}

/**
 * Raises this host's count of starts above any count that the other host can have reached. Otherwise hosts
 * that heard the other host would drop our datagrams as old, long after it has left. Its record may lag: it
 * also counts by its clock, which may be ahead.
 */
function countPast({ membership: { twin }, wall }: State, { starts = 0, nonce = '' }: HostBody): void {
  const counted = Math.max(starts, Math.floor(Math.max(boundedWall(wall), wallOf(nonce)) / 1_000));
  setStarts(twin, Math.max(twin.starts ?? 0, counted + COUNTED_BESIDE));
}

/**
 * Raises the count of starts after an accusation: the other host may have counted further than its record
 * showed, so that our datagrams are still dropped as old. `isAgain`: a connected host accuses this host
 * again, perhaps because it heard a copy that was gone before anybody noticed.
 */
export function raiseStartCount({ membership: { twin }, wall }: State, isAgain: boolean): void {
  const byClock = isAgain ? 1 + Math.floor(boundedWall(wall) / 1_000) : 0;
  if (twin.starts !== undefined) setStarts(twin, Math.max(byClock, twin.starts + COUNTED_BESIDE));
  else if (isAgain) setStarts(twin, byClock);
}

/** Limits the count, so that no clock and no other host can make it too large for the own record. */
function setStarts(twin: DuplicateKeyState, starts: number): void {
  twin.starts = Math.min(MAX_AGENT_START_COUNT, starts);
}

/**
 * Margin above the other host's count. Each time it hears of us it may raise its own count by two, or to
 * the next second of its clock.
 */
const COUNTED_BESIDE = 4;

function readBody(row: Row, self: HostId): HostBody | null {
  if (row.kind !== 'host' || row.id !== self) return null;
  return tryOr(null, () => hostKind.parse(decode(row.body), ''));
}

const placeOf = ({ address, port }: SocketAddress): string => `${address}:${port}`;

function noteLeaver(state: State, body: HostBody, nonce: string): void {
  const { twin } = state.membership;
  const isKnown = twin.leaver?.nonce === nonce;
  twin.leaver = { nonce, at: placeOf(body), since: state.now };
  if (!isKnown) log(state, 'error', duplicateKeyWarning(state) ?? '', { at: twin.leaver.at });
}

const SHOWN_FOR_MS = 3_600_000;

/** Returns a warning for operators if another host has used this host's key in the last hour; else null. */
export function duplicateKeyWarning({ membership: { twin }, facts, now }: State): string | null {
  if (!twin.leaver || now - twin.leaver.since > SHOWN_FOR_MS) return null;
  return (
    `two machines, at ${placeOf(facts)} and ${twin.leaver.at}, ran with the same key, and either may be the copy of the other's disk: ` +
    'the second has left the mesh, but its containers still run; check which has the right data before you run `shoal join INVITE` there'
  );
}
