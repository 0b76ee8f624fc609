/**
 * A mesh of any size with one real core, which holds the rows of all hosts. The others are stand-ins. This
 * file has what they do in place of deciding, which is all that is modelled: when they accuse, what they
 * write after a boot, and how they fill slots.
 */

import { nominate } from '../../../protocol/auction/placement/nominate.ts';
import { DEFAULT_TUNABLES, defaultCoreConfig } from '../../../protocol/base/config.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { randomFraction } from '../../../protocol/base/random.ts';
import { type Slot, slotOf } from '../../../protocol/base/slot.ts';
import { decode } from '../../../protocol/base/wire/codec.ts';
import { createService } from '../../../protocol/control/change/spec-rows.ts';
import { HEARTBEAT_TICK_MS } from '../../../protocol/membership/heartbeat/timing.ts';
import { currentObservers } from '../../../protocol/membership/verdict/observers.ts';
import { hostBody } from '../../../protocol/membership/verdict/view.ts';
import { readService } from '../../../protocol/model/services/read.ts';
import { beginCommandWrites } from '../../../protocol/model/services/write.ts';
import { RECORD_KINDS } from '../../../protocol/rows/records/index.ts';
import type { Row } from '../../../protocol/rows/records/row.ts';
import { createHost, startAgent } from '../../../sim/machine/host.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { createPaths } from '../../../sim/network/paths.ts';
import { after, createWorld, streamOf } from '../../../sim/world/world.ts';
import { type Fleet, runFor, SERVICE, SETTLE_MS } from './fleet.ts';
import { createLightWire, flood, type Light, link } from './light-wire.ts';
import { createUsage } from './meter.ts';
import { createStandIns, recordOf, type StandIn, type StandIns, write } from './stand-ins.ts';
import { floodTimes, linkAll } from './topology.ts';

export function createLight(size: number): Fleet {
  const world = createWorld(1);
  const paths = createPaths(streamOf(world, 'network'));
  const standIns = createStandIns(size);
  const topology = linkAll([...standIns.byId.keys()]);
  const { id, name, address } = winnerOfFirstSlot(standIns);
  standIns.byId.delete(id);
  const wire = createLightWire(() => light);
  const core = createHost(world, wire, { name, address, config: defaultCoreConfig() });
  core.disk.rows = new Map(standIns.shared.table.rows);
  const light: Light = {
    world,
    paths,
    core,
    standIns,
    byAddress: new Map([...standIns.byId.values()].map((host) => [host.address, host])),
    usage: createUsage(),
    distances: floodTimes(topology, paths, id),
    ring: new Set(),
    linked: new Set(),
    machines: new Map(),
    onFlood: (rows) => copyClaims(light, followers, rows),
  };
  const followers = new Map<Slot, Follower[]>();
  startAgent(core);
  runFor(world, 2 * SETTLE_MS);
  return {
    world,
    cores: [core],
    others: [...standIns.byId.keys()],
    usage: light.usage,
    cutPower: (hosts) => cutPower(light, hosts),
    boot: (host) => boot(light, standIns.byId.get(host)!),
    spreadChange: () => Math.max(...floodTimes(topology, paths, id).values()),
  };
}

/**
 * Creates the service. The host that is to win its first slot becomes the real core, so that stand-ins have
 * claims to copy.
 */
function winnerOfFirstSlot({ shared, byId }: StandIns): StandIn {
  beginCommandWrites(shared);
  const service = readService(shared.table, createService(shared, SERVICE))!;
  byId.get(shared.self)!.seq = shared.meta.seq;
  const [nomination] = nominate(shared, service, [slotOf(service.id, 1)]);
  return byId.get(nomination!.expected!)!;
}

/**
 * Each observer accuses a lost host after the shortest silence since its last heartbeat, and a connect that
 * gets no answer.
 */
function cutPower(light: Light, ids: readonly HostId[]): void {
  const { world, standIns, paths } = light;
  const { heartbeatMs, silenceFloorMs, confirmMs } = DEFAULT_TUNABLES;
  const lost = ids.map((id) => standIns.byId.get(id)!);
  for (const host of lost) {
    host.hasPower = false;
    light.machines.delete(host);
  }
  for (const { id, boots } of lost)
    for (const by of currentObservers(stateOf(light.core), id)) {
      const observer = standIns.byId.get(by);
      if (!observer?.hasPower) continue;
      const silentMs = silenceFloorMs + HEARTBEAT_TICK_MS * randomFraction(paths.random) + confirmMs;
      const alert = { incarnation: boots + 1, says: 'unreachable', silentMs: Math.round(silentMs) } as const;
      after(world, silentMs - heartbeatMs * randomFraction(paths.random), () =>
        flood(light, observer, [write(standIns, observer, ['alert', id, 'verdict'], alert)]),
      );
    }
}

/** A host that boots floods its new record once, and its connection to the core begins anew. */
function boot(light: Light, host: StandIn): void {
  const { standIns, core } = light;
  host.hasPower = true;
  host.boots += 1;
  const record = recordOf(host, hostBody(standIns.shared, host.id)!);
  flood(light, host, [write(standIns, host, ['host', host.id, 'self'], record)]);
  if (light.linked.delete(host)) core.agent?.loop.post({ kind: 'peerDown', host: host.id });
  if (light.ring.has(host.id)) link(light, host);
}

interface Follower {
  host: StandIn;
  slot: Slot;
}

/**
 * Whenever the core floods a claim, stand-ins write the same about slots that the core expects them to win.
 * `followers`: these slots, by the slot of the core that they copy.
 */
function copyClaims(light: Light, followers: Map<Slot, Follower[]>, rows: readonly Row[]): void {
  const { standIns, core, world, distances } = light;
  const claims = rows.filter(({ kind, origin }) => kind === 'claim' && origin === core.id);
  const own = claims.map(({ id }) => id);
  if (own.length > 0) addFollowers(light, followers, own);
  const copies = claims.flatMap(({ id, group, body }) => {
    const claim = RECORD_KINDS.claim.parse(decode(body), '');
    return (followers.get(id) ?? []).map((follower) => ({ ...follower, group, claim }));
  });
  for (const [host, ofHost] of Map.groupBy(copies, (copy) => copy.host)) {
    const { boot, engineStart } = hostBody(standIns.shared, host.id)!;
    after(world, distances.get(host.id) ?? 0, () => {
      const written = ofHost.map(({ slot, group, claim }) =>
        write(standIns, host, ['claim', slot, group], { ...claim, boot, engineStart }),
      );
      flood(light, host, written);
    });
  }
}

/** A plan covers only a part of a large burst, so each flood may find further slots with a winner. */
function addFollowers({ core, standIns }: Light, followers: Map<Slot, Follower[]>, own: Slot[]): void {
  const known = new Set([...followers.values()].flat().map(({ slot }) => slot));
  const further = [...stateOf(core).openSlots].filter(([slot]) => !known.has(slot));
  for (const [id, slots] of Map.groupBy(further, ([, { expected }]) => expected)) {
    const host = standIns.byId.get(id ?? '');
    if (!host) continue;
    for (const [at, [slot]] of slots.entries()) {
      const copied = own[at % own.length]!;
      const list = followers.get(copied) ?? [];
      list.push({ host, slot });
      followers.set(copied, list);
    }
  }
}
