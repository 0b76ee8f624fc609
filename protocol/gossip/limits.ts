/**
 * Limits the load that one member may cause on this host (rule R16): the rate and total size of one origin's
 * rows, forged rows from one sender, and repair steps, which scan all stored rows. Repair offers refused rows
 * again later.
 */
import { hasTokens, type RateLimit, takeTokens } from '../base/budget.ts';
import type { HostId } from '../base/identity.ts';
import { log, type State } from '../base/state.ts';
import { type Row, rowKey } from '../rows/records/row.ts';
import { rowBytes } from './spread.ts';

/** About ten times what an honest host needs. Each forged row costs this host one check of a signature. */
const FORGED: RateLimit = { perSecond: 20, atOnce: 200 };
/**
 * A repair takes four messages and starts at most every 1.5 s. More are needed when connections come up,
 * and when two hosts share a key.
 */
const REPAIRS: RateLimit = { perSecond: 10, atOnce: 100 };
const LOGGED: RateLimit = { perSecond: 1 / 60, atOnce: 1 };

/**
 * True if the row is within the limits. Called before the signature is checked, so that a forged row costs
 * its alleged origin nothing.
 */
export function isRowWithinLimits(state: State, row: Row, from: HostId): boolean {
  const { budgets } = state.gossip;
  if (!hasTokens(budgets, `forged ${from}`, 1, state.now, FORGED))
    return refuse(state, from, 'is sending forged records: all records from it are dropped for now');
  if (row.origin === state.self) return true;
  if (!hasTokens(budgets, `rows ${row.origin}`, rowBytes(row), state.now, rate(state)))
    return refuse(
      state,
      row.origin,
      'is writing far more records than any host needs: they are dropped for now',
    );
  return (
    hasRoom(state, row) ||
    refuse(state, row.origin, 'has reached its limit of stored records: further ones are dropped')
  );
}

/** Charges the origin for a row. Called once the signature has proved that the row is the origin's. */
export function payForRow(state: State, row: Row): void {
  if (row.origin !== state.self)
    takeTokens(state.gossip.budgets, `rows ${row.origin}`, rowBytes(row), state.now, rate(state));
}

export const noteForged = (state: State, from: HostId): void =>
  void takeTokens(state.gossip.budgets, `forged ${from}`, 1, state.now, FORGED);

/** True if this host may answer another step of repair with that peer now. */
export const takeRepairAllowance = (state: State, from: HostId): boolean =>
  takeTokens(state.gossip.budgets, `walks ${from}`, 1, state.now, REPAIRS);

const rate = ({ config: { tunables } }: State): RateLimit => ({
  perSecond: tunables.originBytesPerSecond,
  atOnce: tunables.originBytesAtOnce,
});

/**
 * True if the row fits into its origin's quota. A row that replaces another always fits, so that an origin at
 * its limit can still change and remove its objects.
 */
function hasRoom({ config: { tunables }, table }: State, row: Row): boolean {
  if (table.rows.has(rowKey(row))) return true;
  const held = table.heldBytes.get(row.origin) ?? 0;
  const rows = table.byOrigin.get(row.origin)?.size ?? 0;
  return rows < tunables.maxOriginRows && held + rowBytes(row) <= tunables.maxOriginBytes;
}

function refuse(state: State, host: HostId, what: string): false {
  if (takeTokens(state.gossip.budgets, `logged ${host}`, 1, state.now, LOGGED))
    log(state, 'warn', `a member ${what}`, { host });
  return false;
}
