/**
 * The network of one real core among stand-ins. Its neighbours send real heartbeats, confirm its rows and
 * repair with it.
 */
import { DEFAULT_TUNABLES } from '../../../protocol/base/config.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Message } from '../../../protocol/base/message.ts';
import { randomFraction } from '../../../protocol/base/random.ts';
import type { Millis } from '../../../protocol/base/time.ts';
import { onBucketsMessage, onHeldMessage, onWantMessage } from '../../../protocol/gossip/repair.ts';
import {
  createHeartbeat,
  type HeartbeatState,
  stepHeartbeat,
} from '../../../protocol/membership/heartbeat/machine.ts';
import { HEARTBEAT_TICK_MS } from '../../../protocol/membership/heartbeat/timing.ts';
import { observesHost } from '../../../protocol/membership/verdict/accuse.ts';
import { mergeRow } from '../../../protocol/rows/records/merge.ts';
import type { Row } from '../../../protocol/rows/records/row.ts';
import { TRUE_WALL_MS } from '../../../sim/machine/clocks.ts';
import { createMac, MESH } from '../../../sim/machine/crypto.ts';
import { type Happening, stepMachine } from '../../../sim/machine/heartbeats.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { enter } from '../../../sim/machine/process.ts';
import type { Wire } from '../../../sim/machine/wire.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { receive } from '../../../sim/network/fabric.ts';
import { type Paths, sendReliably } from '../../../sim/network/paths.ts';
import { after, type World } from '../../../sim/world/world.ts';
import { countCpu, countSent, type Usage } from './meter.ts';
import type { StandIn, StandIns } from './stand-ins.ts';

export interface Light {
  readonly world: World;
  readonly paths: Paths;
  readonly core: Host;
  readonly standIns: StandIns;
  readonly byAddress: ReadonlyMap<string, StandIn>;
  readonly usage: Usage;
  /** time that a flood takes between each host and the core */
  readonly distances: ReadonlyMap<HostId, Millis>;
  /** hosts that the core wants to be connected to, and those that it is connected to */
  ring: ReadonlySet<HostId>;
  readonly linked: Set<StandIn>;
  /** heartbeat machines of the stand-ins that the core has had to do with */
  readonly machines: Map<StandIn, HeartbeatState>;
  onFlood(rows: readonly Row[]): void;
}

/** Mean time of a sync of the simulated disk. */
const SYNC_MS = 2.5;

/**
 * The stand-ins do their part in calls of their own, so that it does not count as the core's processor time.
 */
export function createLightWire(lightOf: () => Light): Wire {
  const later = (run: (light: Light) => void): void =>
    after(lightOf().world, hopMs(lightOf()), () => run(lightOf()));
  return {
    datagram: (from, address, _port, bytes) => {
      countSent(lightOf().usage, bytes);
      later((light) => {
        const to = light.byAddress.get(address);
        if (to?.hasPower)
          beat(light, to, { kind: 'datagram', bytes, address: from.address, port: from.port });
      });
    },
    send: (_from, to, message) => {
      countSent(lightOf().usage, message);
      later((light) => answer(light, light.standIns.byId.get(to), message));
    },
    broadcast: (_from, message) => {
      countSent(lightOf().usage, message, neighbours(lightOf()).length);
      if (message.type === 'rows') later((light) => takeFlood(light, message.rows));
    },
    announce: (_from, said) => countSent(lightOf().usage, said),
    dial: () => undefined,
    setLinks: (_from, ring) => {
      lightOf().ring = new Set(ring.map(({ host }) => host));
      later((light) => {
        for (const host of light.ring) link(light, light.standIns.byId.get(host));
      });
    },
    probe: (_from, address, _port, timeoutMs, done) => {
      const { usage, byAddress, world } = lightOf();
      countSent(usage, 'probe');
      if (byAddress.get(address)?.hasPower) later(() => done('open'));
      else after(world, timeoutMs, () => done('timeout'));
    },
    opened: (agent) => countCpu(lightOf().usage, agent),
    closed: () => undefined,
  };
}

const hopMs = ({ paths, core }: Light): Millis => sendReliably(paths, core.id, core.id);

const neighbours = ({ linked, ring }: Light): StandIn[] => [...linked].filter(({ id }) => ring.has(id));

/** Connects a stand-in with the core. Both then compare their rows, as neighbours do. */
export function link(light: Light, host: StandIn | undefined): void {
  if (!host?.hasPower || light.linked.has(host)) return;
  light.linked.add(host);
  light.core.agent?.loop.post({ kind: 'peerUp', host: host.id, address: host.address });
  tell(light, host, [{ type: 'buckets', buckets: light.standIns.shared.table.buckets.slice() }]);
  machineOf(light, host);
}

function tell(light: Light, from: StandIn, messages: readonly Message[], waitMs = 0): void {
  after(light.world, waitMs + hopMs(light), () => {
    for (const message of messages) receive(light.core, from.id, message);
  });
}

function answer(light: Light, host: StandIn | undefined, message: Message): void {
  if (!host?.hasPower) return;
  const { shared } = light.standIns;
  link(light, host);
  if (message.type === 'ping')
    tell(light, host, [{ type: 'pong', token: message.token, incarnation: host.boots + 1 }]);
  else if (message.type === 'rows') for (const row of message.rows) mergeRow(shared.table, row);
  else if (message.type === 'buckets') onBucketsMessage(shared, light.core.id, message.buckets);
  else if (message.type === 'held') onHeldMessage(shared, light.core.id, message);
  else if (message.type === 'want') onWantMessage(shared, light.core.id, message.prints);
  const answers = shared.out.effects.splice(0).flatMap((one) => (one.kind === 'send' ? [one.message] : []));
  tell(light, host, answers);
}

function takeFlood(light: Light, rows: readonly Row[]): void {
  for (const row of rows) mergeRow(light.standIns.shared.table, row);
  const seqs = rows.filter(({ origin }) => origin === light.core.id).map(({ seq }) => seq);
  for (const host of light.linked)
    if (host.hasPower) tell(light, host, [{ type: 'stored', epoch: 1, seqs }], SYNC_MS);
  light.onFlood(rows);
}

/** Floods rows of a stand-in. The core gets them from one neighbour, and passes them on to all others. */
export function flood(light: Light, origin: StandIn, rows: Row[]): void {
  const message: Message = { type: 'rows', how: 'flood', rows };
  after(light.world, SYNC_MS + (light.distances.get(origin.id) ?? 0), () => {
    const all = neighbours(light);
    const from = all.find(({ hasPower }) => hasPower);
    if (!from) return;
    countSent(light.usage, message, all.length - 1);
    receive(light.core, from.id, message);
  });
}

/**
 * Returns the heartbeat machine of a stand-in, whose only peer is the core. It ticks until its host loses
 * power.
 */
function machineOf(light: Light, host: StandIn): HeartbeatState {
  const { world, core, machines, standIns } = light;
  const known = machines.get(host);
  if (known) return known;
  const identity = { mesh: MESH, self: host.id, epoch: 0, starts: host.boots };
  const machine = createHeartbeat(identity, createMac(host.id), DEFAULT_TUNABLES);
  machines.set(host, machine);
  const feed = (): void => {
    const peer = { host: core.id, address: core.address, port: core.port, dh: new Uint8Array() };
    const peers = [{ ...peer, beat: observesHost(stateOf(core), host.id), watch: false, feel: false }];
    const [high, low] = standIns.shared.table.digest;
    const load = { cpuMille: 0, memoryMille: 0, containers: 0 };
    beat(light, host, {
      kind: 'feed',
      feed: { peers, digest: [high, low], incarnation: host.boots + 1, load },
    });
  };
  const tick = (): void => {
    if (machines.get(host) !== machine) return;
    feed();
    beat(light, host, { kind: 'tick', mainAgeMs: 0 });
    after(world, HEARTBEAT_TICK_MS, tick);
  };
  feed();
  after(world, HEARTBEAT_TICK_MS * randomFraction(light.paths.random), tick);
  return machine;
}

function beat(light: Light, host: StandIn, happening: Happening): void {
  const { world, core } = light;
  const clocks = { now: world.now, wall: Math.floor(TRUE_WALL_MS + world.now) };
  for (const effect of stepHeartbeat(machineOf(light, host), { ...happening, ...clocks })) {
    if (effect.kind !== 'datagram') continue;
    const datagram = {
      kind: 'datagram',
      bytes: effect.bytes,
      address: host.address,
      port: core.port,
    } as const;
    after(world, hopMs(light), () => enter(core.agent!.process, () => stepMachine(core, datagram)));
  }
}
