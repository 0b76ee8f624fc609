/**
 * Makes copies of the state in which hosts have failed or are drained. Placement then reads such a copy as it
 * reads the real state.
 */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { createPeer, GRACE_OVER, type PeerState } from '../../membership/verdict/state.ts';
import {
  hostState,
  knownHosts,
  membershipView,
  noteHostChanged,
  peerOf,
} from '../../membership/verdict/view.ts';
import { isOperator } from '../../model/objects/readers.ts';
import { beginCommandWrites } from '../../model/services/write.ts';
import { createLocalState } from '../../reconcile/containers/local.ts';
import { copyTable, type Table } from '../../rows/records/table.ts';
import { writeAtCommandStamp } from '../../rows/records/write.ts';
import { copyState } from '../commands/copy-state.ts';

export interface WhatIfScenario {
  lose: readonly HostId[];
  drain: readonly HostId[];
}

/** The `self` of a simulated state. It must be no real host, since a host always considers itself alive. */
export const NO_HOST_ID: HostId = '';

/**
 * Copies the state, so that the real one may change while simulations run. Hosts that are not heard yet count
 * as failed.
 */
export function whatIfSnapshot(state: State): State {
  membershipView(state);
  const { membership, self } = state;
  const peers = new Map(
    [...membership.peers].map(([host, peer]) => [host, { ...peer, endpoints: new Map(peer.endpoints) }]),
  );
  const snapshot: State = {
    ...copyState(state),
    self: NO_HOST_ID,
    crypto: { ...state.crypto, sign: () => new Uint8Array(64) },
    commands: { ...state.commands, readOnly: null },
    local: createLocalState(),
    membership: {
      ...membership,
      peers: peers.set(self, ownPeer(state)),
      engineGone: new Map(membership.engineGone),
      changed: new Set(),
    },
  };
  noteHostChanged(snapshot, self);
  for (const host of knownHosts(snapshot)) {
    if (['failed', 'unknown'].includes(hostState(snapshot, host))) fail(snapshot, host);
    // The observers of a host have heard it, so the replacements of its tasks do not wait for `depends_on`.
    else peerOf(snapshot, host).heardAt ??= state.now;
  }
  membershipView(snapshot);
  return snapshot;
}

/** Describes this host as other hosts see it. */
const ownPeer = ({ now, membership, commands }: State): PeerState => ({
  ...createPeer(now),
  state: commands.readOnly === null ? 'alive' : 'stalled',
  load: { load: membership.sentLoad ?? membership.load, at: now },
  endpoints: new Map(membership.ownEndpoints),
});

function fail(state: State, host: HostId): void {
  state.membership.peers.set(host, {
    ...peerOf(state, host),
    state: 'failed',
    opensAt: GRACE_OVER,
    load: null,
  });
  noteHostChanged(state, host);
}

export function stateForScenario(snapshot: State, { lose, drain }: WhatIfScenario): State {
  const { membership } = snapshot;
  const trial: State = {
    ...snapshot,
    openSlots: new Map(),
    membership: { ...membership, peers: new Map(membership.peers), changed: new Set() },
  };
  for (const host of lose) if (hostState(trial, host) !== 'left') fail(trial, host);
  for (const host of drain) {
    const writer = stateAsHost(trial, host);
    beginCommandWrites(writer);
    writeAtCommandStamp(writer, 'node', host, 'availability', { value: 'drain' });
  }
  return trial;
}

const ownTables = new WeakSet<Table>();

/**
 * Returns the table of a simulated state for writing, and copies it on first use. Most simulations write
 * nothing, and share the table of their snapshot.
 */
export function writableTable(trial: State): Table {
  if (!ownTables.has(trial.table)) trial.table = copyTable(trial.table);
  ownTables.add(trial.table);
  return trial.table;
}

/** Returns the simulated state as that of one host, so that the core can write that host's rows into it. */
export const stateAsHost = (trial: State, host: HostId): State => ({
  ...trial,
  table: writableTable(trial),
  self: host,
  identity: { ...trial.identity, role: isOperator(trial, host) ? 'operator' : 'worker' },
});
