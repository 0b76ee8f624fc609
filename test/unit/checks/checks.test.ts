/**
 * Proves that each check can fail: one thing in a sound mesh is broken by hand, and the check must report it.
 */

import { describe, expect, it } from 'vitest';
import { CLAIM_PHASE } from '../../../protocol/rows/records/claim.ts';
import { rowKey } from '../../../protocol/rows/records/row.ts';
import { insertEntry } from '../../../protocol/rows/records/table.ts';
import { writeRow } from '../../../protocol/rows/records/write.ts';
import { CHECKS } from '../../../sim/checks/index.ts';
import { die } from '../../../sim/engine/engine.ts';
import { hang } from '../../../sim/machine/disk.ts';
import { killAgent } from '../../../sim/machine/host.ts';
import { runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { DECISIONS, HOLDINGS } from './decisions.ts';
import { claimOf, containerOf, dropRow, endTooOften, hostOf, peerOf, rowsOf, taskOn } from './edit.ts';
import { LOADS } from './loads.ts';
import { type Proof, prove } from './proof.ts';
import { SCHEDULES } from './schedules.ts';
import { SPREAD } from './spread.ts';
import { STANDBYS } from './standbys.ts';

const ANYTIME: Record<string, Proof> = {
  'a lease is stored before it is used': {
    doctor: (mesh) => void hostOf(mesh, 1).net.unleased.push(1),
  },
  'no foreign container is touched': {
    doctor: (mesh) => void hostOf(mesh, 1).engine.touched.push('stop theirs'),
  },
  'each host counts itself as a member': {
    doctor: (mesh) =>
      void stateOf(hostOf(mesh, 1)).membership.peers.set(hostOf(mesh, 1).id, peerOf(mesh, 1, 2)),
  },
  'incarnation, epoch and sequence only rise': {
    doctor: (mesh) => {
      stateOf(hostOf(mesh, 1)).meta.seq -= 1;
    },
  },
  'no live host is judged failed': {
    doctor: (mesh) => {
      peerOf(mesh, 1, 2).state = 'failed';
    },
    says: /h1 judges h2 failed/,
  },
  'no host counts as alive for long without its agent': {
    doctor: (mesh) => killAgent(hostOf(mesh, 2)),
    says: /h1 sees h2/,
  },
  'no host counts as alive for long while its write hangs': {
    doctor: (mesh) => {
      const { disk } = hostOf(mesh, 2);
      hang(disk);
      disk.underWay.add({ put: [], remove: [], meta: disk.meta });
    },
    says: /h1 sees h2/,
  },
  'verdicts settle': {
    doctor: (mesh) =>
      void Object.defineProperty(peerOf(mesh, 1, 2), 'stateSince', { get: () => mesh.world.now }),
    says: /h1 keeps changing its verdict on h2/,
  },
  'no host is judged failed without an accusation': {
    doctor: (mesh) => {
      Object.assign(peerOf(mesh, 1, 2), { state: 'failed', failedIncarnation: 1e9 });
    },
  },
  'own rows are on disk before they are sent': {
    sent: (mesh) => {
      const [from, row] = [
        hostOf(mesh, 1),
        rowsOf(hostOf(mesh, 1), 'host').find((r) => r.origin === hostOf(mesh, 1).id)!,
      ];
      return {
        from,
        to: null,
        message: { type: 'rows', how: 'flood', rows: [{ ...row, seq: row.seq + 1e6 }] },
      };
    },
  },
  'confirmed rows are on disk': {
    sent: (mesh) => {
      const [from, to] = [hostOf(mesh, 1), hostOf(mesh, 2).id];
      const row = rowsOf(from, 'host').find((r) => r.origin === to)!;
      from.disk.rows.delete(rowKey(row));
      return { from, to, message: { type: 'stored', epoch: row.epoch, seqs: [row.seq] } };
    },
  },
  'an acknowledged command is on disk': {
    doctor: (mesh) => {
      const [row] = rowsOf(hostOf(mesh, 1), 'service');
      hostOf(mesh, 1).disk.rows.delete(rowKey(row!));
    },
    answered: () => ({}),
  },
  'a write stamps only the groups it changes': { answered: () => ({}), says: /wrote TaskTemplate/ },
  'no sequence number is used twice': {
    doctor: () => undefined,
    sent: (mesh) => {
      const from = hostOf(mesh, 1);
      const row = rowsOf(from, 'host').find((r) => r.origin === from.id)!;
      const forged = { ...row, sig: row.sig.map((byte) => byte ^ 1) };
      return { from, to: null, message: { type: 'rows', how: 'flood', rows: [row, forged] } };
    },
  },
  'service versions only rise': {
    doctor: (mesh) => {
      for (const service of stateOf(hostOf(mesh, 1)).services.values()) service.version -= 1;
    },
  },
  'removed services and hosts do not come back': {
    doctor: (mesh) => {
      const { table } = stateOf(hostOf(mesh, 1));
      const [row] = rowsOf(hostOf(mesh, 1), 'service');
      const removed = { ...row!, group: 'removed' };
      insertEntry(table, rowKey(removed), { row: removed, body: {} });
    },
  },
  'only removed services are collected': {
    wrote: (mesh) => {
      const host = hostOf(mesh, 1);
      const state = stateOf(host);
      writeRow(state, 'watermark', 'services', 'living', { upTo: state.meta.hlc, living: [] });
      return { host, state, rows: rowsOf(host, 'watermark'), gone: [], claims: [] };
    },
    says: /h1 ends .*, which nobody removed/,
  },
  'the digest matches the rows that are held': {
    doctor: (mesh) => {
      stateOf(hostOf(mesh, 2)).table.digest[0] ^= 1;
    },
  },
  'indexes hold what the table holds': {
    doctor: (mesh) => void stateOf(hostOf(mesh, 2)).table.rows.delete(rowKey(claimOf(mesh, 2).row)),
  },
  'no stamp is far ahead of all clocks': {
    doctor: (mesh) => {
      stateOf(hostOf(mesh, 1)).meta.hlc += 2048 * 1e8;
    },
  },
  'no host promises more room than it has': {
    doctor: (mesh) => {
      claimOf(mesh, 2).body.memoryBytes = 2 ** 50;
    },
  },
  'no container is removed while its agent is down': {
    before: (mesh) => killAgent(hostOf(mesh, 2)),
    doctor: (mesh) => {
      const { name } = containerOf(mesh, 2);
      hostOf(mesh, 2).engine.stopped.add(name);
      hostOf(mesh, 2).engine.containers.delete(name);
    },
  },
  'one holder per slot on each side of a cut': {
    doctor: (mesh) => {
      containerOf(mesh, 2).claim = containerOf(mesh, 1).claim;
    },
  },
  'no container without a claim': {
    doctor: (mesh) => {
      claimOf(mesh, 2).body.container = 'another';
    },
  },
  'no healthy claim without its container': {
    doctor: (mesh) => {
      claimOf(mesh, 2).body.container = 'another';
    },
  },
  'no name leads to a dead endpoint': {
    doctor: (mesh) => die(hostOf(mesh, 2).engine, containerOf(mesh, 2).name, 1),
    says: /h1 answers web.*h2, which is dead/,
  },
  "no name leads to another service's container": {
    doctor: (mesh) => {
      containerOf(mesh, 2).claim = 'other.1|generation';
    },
  },
  'no port leads to a task that was reported gone': {
    doctor: (mesh) => {
      hostOf(mesh, 1).agent!.process.ports.entries = [
        { protocol: 'tcp', port: 80, target: 80, to: ['10.9.9.9'] },
      ];
    },
  },
  'no name leads to a failed host': {
    doctor: (mesh) => {
      peerOf(mesh, 1, 2).state = 'failed';
    },
  },
  'no name leads to a container of an earlier boot': {
    doctor: (mesh) => {
      stateOf(hostOf(mesh, 1))
        .table.kinds.get('claim')!
        .forEach((object) => {
          for (const entry of object.values()) Object.assign(entry.body as object, { boot: 'older' });
        });
    },
  },
  'no healthy task is stopped without a cause': {
    doctor: (mesh) => {
      const { name } = containerOf(mesh, 2);
      hostOf(mesh, 2).engine.stopped.add(name);
      hostOf(mesh, 2).engine.containers.delete(name);
    },
  },
  'a running claim voids the losing bids': {
    doctor: (mesh) => {
      const { row, body } = claimOf(mesh, 2);
      const bid = { ...row, origin: hostOf(mesh, 3).id };
      insertEntry(stateOf(hostOf(mesh, 2)).table, rowKey(bid), {
        row: bid,
        body: { ...body, run: CLAIM_PHASE.bidding, ran: false },
      });
    },
  },
  'no host bids for a slot that is served': {
    doctor: (mesh) => {
      const { row, body } = claimOf(mesh, 2);
      const bid = { ...row, origin: hostOf(mesh, 3).id };
      const { table } = stateOf(hostOf(mesh, 3));
      insertEntry(table, rowKey(bid), {
        row: bid,
        body: { ...body, run: CLAIM_PHASE.bidding, ran: false, term: 9 },
      });
    },
  },
  'queues and maps are bounded': {
    doctor: (mesh) => {
      for (let i = 0; i < 1_000; i++) stateOf(hostOf(mesh, 2)).timers.set(`${i}`, i);
    },
  },
  'the disk holds the same rows as memory': {
    doctor: (mesh) => void hostOf(mesh, 2).disk.rows.delete(rowKey(claimOf(mesh, 2).row)),
  },
  'a name belongs to the service created first': {
    doctor: (mesh) => {
      for (const service of stateOf(hostOf(mesh, 2)).services.values()) service.conflict = 'another';
    },
  },
  'no step of the core fails': {
    doctor: (mesh) => {
      const log = {
        at: mesh.world.now + 1,
        level: 'error',
        text: '',
        data: { kind: 'step-failed' },
      };
      hostOf(mesh, 2).agent!.process.logs.push(log);
    },
  },
  'a task starts only where its constraints hold': {
    doctor: (mesh) => {
      const { row, body } = claimOf(mesh, 2);
      for (const service of stateOf(hostOf(mesh, 2)).services.values())
        service.constraints = ['node.labels.disk==ssd'];
      const taken = { ...row, id: row.id.replace(/\d+$/, '9') };
      insertEntry(stateOf(hostOf(mesh, 2)).table, rowKey(taken), { row: taken, body });
    },
  },
  'an update keeps the service up': {
    // by then the number of replicas counts as settled
    before: (mesh) => runFor(mesh, 10_000),
    doctor: (mesh) => {
      for (const service of stateOf(hostOf(mesh, 1)).services.values()) service.generation += 'newer';
      containerOf(mesh, 2).claim = 'other.1|generation';
    },
  },
};

const AT_REST: Record<string, Proof> = {
  'each host has its own block of addresses': {
    doctor: (mesh) => {
      for (const index of [1, 2]) hostOf(mesh, index).net.block = 1;
    },
  },
  'one live host per key': { doctor: (mesh) => void mesh.twins.set(hostOf(mesh, 2), hostOf(mesh, 3)) },
  'all hosts hold the same rows': { doctor: (mesh) => void dropRow(hostOf(mesh, 2), claimOf(mesh, 2).row) },
  'all hosts know which hosts are alive': {
    doctor: (mesh) => {
      peerOf(mesh, 1, 2).state = 'suspect';
    },
  },
  'all hosts have the same DNS zone': {
    doctor: (mesh) => {
      taskOn(mesh, 1, 2).slot = '7';
    },
  },
  'one container per slot': { doctor: (mesh) => die(hostOf(mesh, 2).engine, containerOf(mesh, 2).name, 1) },
  'one running endpoint per slot in DNS': {
    doctor: (mesh) => die(hostOf(mesh, 2).engine, containerOf(mesh, 2).name, 1),
  },
  'nothing acknowledged is lost': {
    doctor: (mesh) => void dropRow(hostOf(mesh, 2), [...mesh.acknowledged.values()][0]!),
    says: /h2 lacks/,
  },
  'all hosts give the same answers': {
    doctor: (mesh) => {
      claimOf(mesh, 2).body.image = 'web:9';
    },
  },
  'every live host takes part': {
    doctor: (mesh) => {
      stateOf(hostOf(mesh, 2)).local.isReady = false;
    },
  },
  'no work is left to do': {
    doctor: (mesh) => {
      for (const work of stateOf(hostOf(mesh, 2)).local.work.values()) work.phase = 'pulling';
    },
  },
  'every waiting task has a reason': {
    doctor: (mesh) => {
      const host = hostOf(mesh, 2);
      dropRow(host, claimOf(mesh, 2).row);
      host.engine.containers.clear();
      Object.defineProperty(stateOf(host), 'now', { get: () => mesh.world.now });
    },
  },
  'an unfilled slot shows a reason': {
    doctor: (mesh) => void dropRow(hostOf(mesh, 2), claimOf(mesh, 2).row),
  },
  'after a failed pull, two hosts have the image or the risk is shown': {
    doctor: (mesh) => {
      for (const index of [2, 3]) hostOf(mesh, index).engine.images.clear();
      hostOf(mesh, 2).engine.failedPulls.add('web:1');
      const reason = { kind: 'image-failed', image: 'web:1', text: '' } as const;
      claimOf(mesh, 2).body.lastFailure = { host: hostOf(mesh, 2).id, times: 1, reason };
    },
  },
  'no ended container is left behind': { doctor: (mesh) => endTooOften(mesh, 2), says: /earlier is exited/ },
  'every slot that some host can run is held': {
    doctor: (mesh) => {
      const { row } = claimOf(mesh, 2);
      dropRow(hostOf(mesh, 1), rowsOf(hostOf(mesh, 1), 'claim').find((r) => r.id === row.id)!);
    },
  },
};

const AT_THE_END: Record<string, Proof> = {
  'merging in any order gives the same rows': {
    doctor: (mesh) => {
      stateOf(hostOf(mesh, 1)).table.digest[0] ^= 1;
    },
  },
  'a restart restores the same rows': {
    doctor: (mesh) => void hostOf(mesh, 2).disk.rows.delete(rowKey(claimOf(mesh, 2).row)),
  },
  'DNS answers match what runs': {
    doctor: (mesh) => {
      taskOn(mesh, 1, 2).hostAddress = '10.9.9.9';
    },
  },
  'all hosts give the same status': {
    doctor: (mesh) => {
      peerOf(mesh, 1, 2).state = 'suspect';
    },
    says: /h1: host-silent h2/,
  },
  'every slot can be explained by `why`': {
    doctor: (mesh) => void dropRow(hostOf(mesh, 2), claimOf(mesh, 2).row),
  },
  'a group runs if a host suits it': { doctor: (mesh) => hostOf(mesh, 2).engine.containers.clear() },
  'removed services are gone': {
    doctor: (mesh) => {
      const [row] = [...mesh.acknowledged.values()];
      mesh.acknowledged.set('removal', { ...row!, kind: 'service', group: 'removed' });
    },
  },
  'state does not grow with time': {
    doctor: (mesh) => {
      const [row] = rowsOf(hostOf(mesh, 2), 'host');
      const ghost = { ...row!, origin: 'ghost' };
      insertEntry(stateOf(hostOf(mesh, 2)).table, rowKey(ghost), { row: ghost, body: {} });
      const other = { ...row!, id: 'ghost', group: 'again' };
      insertEntry(stateOf(hostOf(mesh, 2)).table, rowKey(other), { row: other, body: {} });
    },
  },
};

const PROOFS = {
  ...ANYTIME,
  ...AT_REST,
  ...AT_THE_END,
  ...DECISIONS,
  ...HOLDINGS,
  ...LOADS,
  ...SCHEDULES,
  ...SPREAD,
  ...STANDBYS,
};

describe('each check can fail', () => {
  for (const [name, proof] of Object.entries(PROOFS)) it(name, () => prove(name, proof));

  it('is tested for every check', () => {
    expect(Object.keys(PROOFS).sort()).toEqual(CHECKS.map(({ name }) => name).sort());
  });
});
