/** Proves that checks of single decisions can fail, each with a decision that it must report. */

import type { ContainerPlan } from '../../../protocol/base/engine.ts';
import { revokeHostKey } from '../../../protocol/gossip/revoke.ts';
import { GRACE_OVER } from '../../../protocol/membership/verdict/state.ts';
import { CLAIM_PHASE, type ClaimBody } from '../../../protocol/rows/records/claim.ts';
import type { RowEntry } from '../../../protocol/rows/records/kind.ts';
import { type Row, rowKey } from '../../../protocol/rows/records/row.ts';
import { entriesOf, insertEntry } from '../../../protocol/rows/records/table.ts';
import { writeRow } from '../../../protocol/rows/records/write.ts';
import type { Asked, Wrote } from '../../../sim/checks/check.ts';
import { monotonic } from '../../../sim/machine/clocks.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { type Mesh, stateOf } from '../../../sim/mesh/mesh.ts';
import { claimOf, containerOf, dropRow, hostOf, peerOf, rowsOf } from './edit.ts';
import type { Proof } from './proof.ts';

const wroteClaim = (host: Host, claim: RowEntry<ClaimBody>): Wrote => ({
  host,
  state: stateOf(host),
  rows: [claim.row],
  gone: [],
  claims: [claim],
});

const wroteRows = (host: Host, rows: Row[]): Wrote => ({
  host,
  state: stateOf(host),
  rows,
  gone: [],
  claims: [],
});

/** A bid of host `by` for the slot that host 2 serves. */
function bidFor(mesh: Mesh, by: number): RowEntry<ClaimBody> {
  const { row, body } = claimOf(mesh, 2);
  const bid = { ran: false, reason: undefined, container: null, run: CLAIM_PHASE.bidding };
  return { row: { ...row, origin: hostOf(mesh, by).id }, body: { ...body, ...bid } };
}

function startOf(mesh: Mesh): Asked {
  const host = hostOf(mesh, 2);
  const { row, body } = claimOf(mesh, 2);
  const plan: ContainerPlan = host.engine.containers.get(body.container ?? '')!.plan;
  return {
    host,
    state: stateOf(host),
    op: { op: 'start', container: { ...plan, claim: `${row.id}|${row.group}` } },
  };
}

function insertAlert(mesh: Mesh, at: number, by: number, about: number, silentMs = 3_000): Row {
  const { table } = stateOf(hostOf(mesh, at));
  const [like] = rowsOf(hostOf(mesh, at), 'host');
  const { incarnation } = stateOf(hostOf(mesh, about)).membership;
  const named = { kind: 'alert', id: hostOf(mesh, about).id, group: 'verdict', origin: hostOf(mesh, by).id };
  const row = { ...like!, ...named };
  insertEntry(table, rowKey(row), { row, body: { incarnation, says: 'unreachable', silentMs } });
  return row;
}

/** Host 2 starts a second container in the slot that it serves, with a volume. */
function startWithVolume(mesh: Mesh): Asked {
  const { host, state, op } = startOf(mesh);
  if (op.op !== 'start') throw new Error('no start');
  const volumes = [{ name: 'data', mayCreate: true }];
  return { host, state, op: { op: 'start', container: { ...op.container, name: 'second', volumes } } };
}

export const DECISIONS: Record<string, Proof> = {
  'no task starts on an empty volume where a filled one exists': {
    doctor: (mesh) => void hostOf(mesh, 1).engine.volumes.set('data', mesh.world.now - 60_000),
    asked: (mesh) => {
      const host = hostOf(mesh, 1);
      writeRow(stateOf(host), 'copy', 'data', host.id, { since: 1, gone: false });
      const [row] = rowsOf(host, 'copy');
      insertEntry(stateOf(hostOf(mesh, 2)).table, rowKey(row!), {
        row: row!,
        body: { since: 1, gone: false },
      });
      return startWithVolume(mesh);
    },
    says: /h2 creates data for second, but h1 has its data/,
  },
  'no task starts without its secrets': {
    asked: (mesh) => {
      const { op, ...asked } = startOf(mesh);
      if (op.op !== 'start') throw new Error('no start');
      const files = [{ version: 'lost', isSecret: true, target: '/key', uid: 0, gid: 0, mode: 0o444 }];
      return { ...asked, op: { op: 'start', container: { ...op.container, files } } };
    },
    says: /h2 starts .* without \/key/,
  },
  'old rules lead to no other service': {
    asked: (mesh) =>
      ['web.1|one', 'admin.1|one'].map((claim) => {
        const { op, ...asked } = startOf(mesh);
        if (op.op !== 'start') throw new Error('no start');
        const attach = { network: 'shoal', address: '10.208.0.2' };
        return { ...asked, op: { op: 'start', container: { ...op.container, claim, attach } } };
      }),
    says: /h2 gives 10.208.0.2 to .*another service had it/,
  },
  'no two containers write one volume': {
    asked: startWithVolume,
    says: /h2 starts second while .* writes the same volume/,
  },
  'a task is not stopped before its replacement serves': {
    wrote: (mesh) => {
      const own = claimOf(mesh, 2);
      own.body.run = CLAIM_PHASE.released;
      return wroteClaim(hostOf(mesh, 2), own);
    },
    says: /no other host serves it/,
  },
  'the original task stays, its replacement yields': {
    wrote: (mesh) => {
      const own = claimOf(mesh, 2);
      const rival = { ...own.row, origin: hostOf(mesh, 1).id };
      insertEntry(stateOf(hostOf(mesh, 2)).table, rowKey(rival), {
        row: rival,
        body: { ...own.body, term: 5 },
      });
      Object.assign(own.body, { run: CLAIM_PHASE.released, reason: { kind: 'yielded', to: rival.origin } });
      return wroteClaim(hostOf(mesh, 2), own);
    },
    says: /of term 0 for a later replacement on h1/,
  },
  'no host bids for a slot that may still be held': {
    doctor: (mesh) => {
      peerOf(mesh, 1, 2).state = 'unknown';
    },
    wrote: (mesh) => wroteClaim(hostOf(mesh, 1), bidFor(mesh, 1)),
    says: /h1 bids for .* of h2, which it has not heard yet/,
  },
  'a bid wins only after its delay': {
    wrote: (mesh) => {
      const { row, body } = bidFor(mesh, 1);
      const { work } = stateOf(hostOf(mesh, 1)).local;
      const [any] = work.values();
      const loads: Record<string, [number, number]> = { [hostOf(mesh, 3).id]: [0, 0] };
      work.set(`${row.id}|${row.group}`, {
        ...any!,
        bidDelayMs: 0,
        reasons: { bids: [], refused: [], loads, decidedBy: undefined, movedFrom: undefined },
      });
      return wroteClaim(hostOf(mesh, 1), { row, body: { ...body, run: CLAIM_PHASE.started } });
    },
    says: /0 ms after its bid/,
  },
  'a service first starts after those that it depends on': {
    asked: (mesh) => {
      const asked = startOf(mesh);
      const [web] = asked.state.services.values();
      web!.dependsOn = [{ service: 'web', condition: 'service_healthy', restart: false, required: true }];
      return asked;
    },
    says: /h2 starts .* before web/,
  },
  'a restarted host asks others before it resumes tasks': {
    asked: (mesh) => {
      return startOf(mesh);
    },
    wrote: (mesh) => {
      const host = hostOf(mesh, 2);
      stateOf(host).membership.startedAt = monotonic(host);
      const claim = claimOf(mesh, 2);
      claim.body.reason = { kind: 'resumed' };
      return { ...wroteRows(host, []), claims: [claim] };
    },
    says: /0 ms after its start/,
  },
  'a restarted host hears others before it starts new tasks': {
    asked: (mesh) => {
      const asked = startOf(mesh);
      stateOf(hostOf(mesh, 2)).local.isReady = false;
      dropRow(hostOf(mesh, 2), claimOf(mesh, 2).row);
      return asked;
    },
  },
  'no name leads to a container that is being stopped': {
    asked: (mesh) => {
      const { name, claim } = containerOf(mesh, 2);
      const host = hostOf(mesh, 2);
      return { host, state: stateOf(host), op: { op: 'stop', name, claim, graceMs: 0 } };
    },
    says: /h2 stops web.*, which h1 answers/,
  },
  'no host bids for a slot whose container it runs': {
    wrote: (mesh) => wroteClaim(hostOf(mesh, 2), bidFor(mesh, 2)),
  },
  'an update replaces one task at a time': {
    wrote: (mesh) => {
      const host = hostOf(mesh, 2);
      const own = claimOf(mesh, 2);
      const slots = [own.row.id, claimOf(mesh, 1).row.id];
      own.body.run = CLAIM_PHASE.started;
      const [service] = stateOf(host).services.values();
      const update = { generation: own.row.group, slots, floor: '' };
      writeRow(stateOf(host), 'rollout', service!.id, 'update', update);
      return wroteRows(host, rowsOf(host, 'rollout'));
    },
    says: /h2 lets the next task be replaced before .* is served/,
  },
  'an isolated host waits before it accuses others': {
    doctor: (mesh) => {
      for (const peer of stateOf(hostOf(mesh, 1)).membership.peers.values()) peer.silentMs = 3_000;
    },
    sent: (mesh) => ({
      from: hostOf(mesh, 1),
      to: null,
      message: { type: 'rows', how: 'flood', rows: [insertAlert(mesh, 1, 1, 2)] },
    }),
    says: /h1 accuses h2 after 3000 ms/,
  },
  'each agent start takes a new incarnation': {
    doctor: (mesh) => {
      const host = hostOf(mesh, 2);
      host.agent = { ...host.agent! };
      stateOf(host).membership.incarnation -= 1;
    },
    wrote: (mesh) => wroteRows(hostOf(mesh, 2), []),
  },
  'rows stamped far ahead are held aside': {
    wrote: (mesh) => {
      const [row] = rowsOf(hostOf(mesh, 2), 'service');
      return wroteRows(hostOf(mesh, 2), [{ ...row!, hlc: row!.hlc + 2_048 * 1e8 }]);
    },
  },
  'a host repeats its claims under a new epoch': {
    wrote: (mesh) => {
      const host = hostOf(mesh, 2);
      const [row] = rowsOf(host, 'member').filter(({ origin }) => origin === host.id);
      dropRow(host, claimOf(mesh, 2).row);
      return wroteRows(host, [{ ...row!, epoch: row!.epoch + 1 }]);
    },
    says: /forgets its claim/,
  },
};

/** Checks of what hosts hold. These look from time to time, not at each decision. */
export const HOLDINGS: Record<string, Proof> = {
  'own claims are of the present boot and engine start': {
    doctor: (mesh) => {
      claimOf(mesh, 2).body.engineStart = 'older';
    },
    says: /h2 claims .* of an earlier boot/,
  },
  'all hosts hold the newest record of each host': {
    doctor: (mesh) => {
      const host = hostOf(mesh, 2);
      const [entry] = entriesOf(stateOf(host).table, 'host', host.id);
      const row = { ...entry!.row, epoch: entry!.row.epoch + 1 };
      insertEntry(stateOf(host).table, rowKey(row), { row, body: entry!.body });
    },
    says: /h1 does not hold the newest record of h2/,
  },
  'slots of a failed host open after its grace': {
    doctor: (mesh) => {
      const { now } = stateOf(hostOf(mesh, 1));
      Object.assign(peerOf(mesh, 1, 2), { state: 'failed', stateSince: now - 500, opensAt: GRACE_OVER });
    },
    says: /h1 opens the slots of h2 too soon/,
  },
  'one observer of several cannot fail a host': {
    doctor: (mesh) => {
      const { now } = stateOf(hostOf(mesh, 1));
      insertAlert(mesh, 1, 1, 2);
      const { incarnation: failedIncarnation } = stateOf(hostOf(mesh, 2)).membership;
      const judged = { state: 'failed', stateSince: now, accusedSince: now - 3_000, failedIncarnation };
      Object.assign(peerOf(mesh, 1, 2), judged);
    },
    says: /h1 fails h2 on one accusation/,
  },
  'a removed host leaves the mesh': {
    doctor: (mesh) => {
      const { membership, table } = stateOf(hostOf(mesh, 2));
      membership.isDismissed = true;
      table.removedHosts = new Set([hostOf(mesh, 2).id]);
    },
    says: /h2 is still in the mesh/,
  },
  'a revoked key writes nothing new': {
    before: (mesh) => revokeHostKey(stateOf(hostOf(mesh, 1)), hostOf(mesh, 2).id),
    doctor: (mesh) => {
      const row = { ...claimOf(mesh, 2).row, kind: 'late', sig: new Uint8Array(64) };
      insertEntry(stateOf(hostOf(mesh, 1)).table, rowKey(row), { row, body: {} });
    },
    says: /h1 took late/,
  },
  'no host leaves the mesh without a cause': {
    doctor: (mesh) => void mesh.retired.set(hostOf(mesh, 2), []),
    says: /the agent of h2 has left/,
  },
  'a host refutes false accusations': {
    doctor: (mesh) => {
      insertAlert(mesh, 1, 2, 1);
      insertAlert(mesh, 1, 3, 1);
    },
    says: /h1 does not refute/,
  },
  'a failed host is back only with its new record': {
    before: (mesh) => {
      peerOf(mesh, 1, 2).state = 'failed';
    },
    doctor: (mesh) => {
      peerOf(mesh, 1, 2).state = 'alive';
      hostOf(mesh, 2).boots += 1;
      stateOf(hostOf(mesh, 2)).membership.incarnation += 1;
    },
  },
  'no void rows are held': {
    doctor: (mesh) => {
      const [row] = rowsOf(hostOf(mesh, 2), 'member');
      const later = { ...row!, epoch: row!.epoch + 1 };
      insertEntry(stateOf(hostOf(mesh, 2)).table, rowKey(later), { row: later, body: {} });
    },
  },
  'one version number means one content': {
    doctor: (mesh) => {
      const [row] = rowsOf(hostOf(mesh, 2), 'service');
      for (const id of ['x', 'y']) {
        for (const host of mesh.hosts) {
          const [service] = stateOf(host).services.values();
          stateOf(host).services.set(id, { ...service!, id });
        }
        const other = { ...row!, id };
        insertEntry(stateOf(hostOf(mesh, 2)).table, rowKey(other), { row: other, body: {} });
      }
    },
  },
  'a core has one tick timer': {
    doctor: (mesh) => {
      const state = stateOf(hostOf(mesh, 2));
      // The check counts from the host's last write on.
      state.meta.seq += 1;
      for (const work of state.local.work.values()) work.dueAt = Number.POSITIVE_INFINITY;
      Object.defineProperty(state, 'nextToken', { get: () => mesh.world.now / 100 });
    },
  },
  'containers match their specification': {
    doctor: (mesh) => {
      const host = hostOf(mesh, 2);
      host.engine.containers.get(containerOf(mesh, 2).name)!.plan.image = 'web:9';
    },
    says: /runs web:9, wanted web:1/,
  },
};
