/**
 * Counts what it costs a mesh to place tasks. It watches stores, engines and messages, and does not ask the
 * auction.
 */

import type { Millis } from '../../protocol/base/time.ts';
import { decode } from '../../protocol/base/wire/codec.ts';
import { claimsOfHost } from '../../protocol/membership/verdict/endpoints.ts';
import { hostState } from '../../protocol/membership/verdict/view.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../protocol/rows/records/claim.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import { running } from '../engine/engine.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, runFor, stateOf } from '../mesh/mesh.ts';

export interface Costs {
  /** the tasks that were to be placed */
  tasks: number;
  /** true if each task runs exactly once in the end */
  isPlaced: boolean;
  /** virtual time until that was so, or until the run was cut off */
  tookMs: Millis;
  bids: number;
  starts: number;
  /** the work of all hosts in `tookMs`, on a whole core */
  workMs: Millis;
  receivedRows: number;
  /** those of the received rows that repair carried */
  repairedRows: number;
  /** how often a host came to take another for stalled */
  stalledVerdicts: number;
  /** the longest turn of a main loop, to within `LOOK_EVERY_MS` */
  longestTurnMs: Millis;
}

const LOOK_EVERY_MS = 50;
const MAX_MS = 600_000;
/** Late bids, starts and repairs count for this long after all tasks run. */
const AFTERMATH_MS = 10_000;
/** A run is cut off at this many bids for each task, since a storm of bids takes long to simulate. */
const MAX_BIDS_PER_TASK = 3;

const runningClaims = ({ hosts }: Mesh): string[] =>
  hosts.flatMap(({ engine }) => running(engine).map(({ claim }) => claim));

/** Runs the mesh until `tasks` more tasks run than now. Hosts must not start new agents meanwhile. */
export function countCosts(mesh: Mesh, tasks: number, limitMs = MAX_MS): Costs {
  const costs = noCosts(tasks);
  const from = mesh.world.now;
  const wanted = runningClaims(mesh).length + tasks;
  const meters = mesh.hosts.flatMap(({ agent }) => agent?.process.meter ?? []);
  const workMs = (): Millis => meters.reduce((sum, meter) => sum + meter.workMs, 0);
  const earlierWorkMs = workMs();
  const untaps = alive(mesh).flatMap((host) => [tapWrites(host, costs), tapRows(host, costs)]);
  const stalled = new Set<string>();
  const advance = (): void => {
    runFor(mesh, LOOK_EVERY_MS);
    noteStalls(mesh, stalled, costs);
    const claims = runningClaims(mesh);
    costs.isPlaced = claims.length === wanted && new Set(claims).size === wanted;
  };
  while (!costs.isPlaced && costs.bids <= MAX_BIDS_PER_TASK * tasks && mesh.world.now - from < limitMs)
    advance();
  costs.tookMs = mesh.world.now - from;
  costs.workMs = Math.round(workMs() - earlierWorkMs);
  if (costs.isPlaced) for (let ms = 0; ms < AFTERMATH_MS; ms += LOOK_EVERY_MS) advance();
  for (const untap of untaps) untap();
  return costs;
}

const noCosts = (tasks: number): Costs => ({
  tasks,
  isPlaced: false,
  tookMs: 0,
  bids: 0,
  starts: 0,
  workMs: 0,
  receivedRows: 0,
  repairedRows: 0,
  stalledVerdicts: 0,
  longestTurnMs: 0,
});

/**
 * Counts bids and starts. Each new claim is one bid, even if it has won before it is stored. Returns a
 * function that ends the count.
 */
function tapWrites(host: Host, costs: Costs): () => void {
  const { tap } = host;
  const claims = claimsOfHost(stateOf(host), host.id);
  const runs = new Map(claims.map(({ row, body }) => [rowKey(row), body.run]));
  host.tap = {
    persist(batch) {
      tap?.persist(batch);
      for (const row of batch.put) {
        if (row.kind !== 'claim' || row.origin !== host.id) continue;
        const { run } = decode(row.body) as ClaimBody;
        const before = runs.get(rowKey(row)) ?? CLAIM_PHASE.released;
        if (before === CLAIM_PHASE.released && run !== CLAIM_PHASE.released) costs.bids += 1;
        runs.set(rowKey(row), run);
      }
    },
    engine(op) {
      tap?.engine(op);
      if (op.op === 'start') costs.starts += 1;
    },
  };
  return () => {
    host.tap = tap;
  };
}

function tapRows(host: Host, costs: Costs): () => void {
  const { loop } = host.agent!;
  const { post } = loop;
  loop.post = (event) => {
    if (event.kind === 'message' && event.message.type === 'rows') {
      const { rows, how } = event.message;
      costs.receivedRows += rows.length;
      if (how === 'repair') costs.repairedRows += rows.length;
    }
    post(event);
  };
  return () => {
    loop.post = post;
  };
}

/** `stalled`: the pairs of judge and host that had this verdict at the last look. */
function noteStalls(mesh: Mesh, stalled: Set<string>, costs: Costs): void {
  const before = new Set(stalled);
  stalled.clear();
  for (const judge of alive(mesh)) {
    const turn = judge.agent?.process.meter.turn;
    if (turn) costs.longestTurnMs = Math.max(costs.longestTurnMs, Math.round(mesh.world.now - turn.since));
    const state = stateOf(judge);
    for (const { id, name } of mesh.hosts)
      if (hostState(state, id) === 'stalled') stalled.add(`${judge.name} ${name}`);
  }
  for (const pair of stalled) if (!before.has(pair)) costs.stalledVerdicts += 1;
}
