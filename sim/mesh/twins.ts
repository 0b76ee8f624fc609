/**
 * Runs a second machine with the key and the store of a host, and plays what becomes of the two (rule V6).
 */
import { running } from '../engine/engine.ts';
import { createHost, type Host, killAgent, startAgent } from '../machine/host.ts';
import { createWire } from '../network/network.ts';
import { countRare } from '../run/counters.ts';
import { after } from '../world/world.ts';
import type { Mesh } from './mesh.ts';

/** Added to the copy's number of boots, so that its boots and engine starts differ from its original's. */
const BOOTS = 1_000;
const LAST_WORK_MS = 15_000;

/** Starts a copy of this host from its present disk, at another address. The copy is not in `mesh.hosts`. */
export function startTwin(mesh: Mesh, host: Host, address: string): Host {
  const { name, config, role, labels, isOlder } = host;
  const { image } = mesh.options;
  const twin = createHost(mesh.world, createWire(mesh.net), {
    name,
    address,
    config,
    role,
    labels,
    isOlder,
    ...(image && { image }),
  });
  mesh.options.equip?.(twin);
  twin.disk.rows = new Map(host.disk.rows);
  twin.disk.meta = { ...host.disk.meta };
  // The copy lacks the rows that its original had lost before.
  twin.disk.lost = new Map(host.disk.lost);
  twin.disk.forgotten = [...host.disk.forgotten];
  Object.assign(twin, { boots: BOOTS + host.boots, starts: host.starts, hasJoined: true });
  twin.engine.volumes = new Map(host.engine.volumes);
  twin.engine.writes = new Map(host.engine.writes);
  twin.engine.standbys = new Map(host.engine.standbys);
  twin.engine.installs = new Set(host.engine.installs);
  twin.engine.info.startId = `${name}-engine-${twin.boots}`;
  mesh.net.hosts.set(`${host.id} ${address}`, twin);
  mesh.twins.set(host, twin);
  mesh.doubled.add(host.id);
  host.onQuit = () => {
    countRare(mesh.world, 'a copy of a host found out');
    retire(mesh, host);
    succeed(mesh, host);
  };
  twin.onQuit = () => {
    countRare(mesh.world, 'a copy of a host found out');
    retire(mesh, twin);
    mesh.twins.delete(host);
  };
  startAgent(twin);
  return twin;
}

/** Lets the copy of a host that has left take its place, if there is a copy. */
export function succeed(mesh: Mesh, host: Host): void {
  const twin = mesh.twins.get(host);
  if (!twin) return;
  mesh.hosts[mesh.hosts.indexOf(host)] = twin;
  mesh.twins.delete(host);
}

/** Ends the agent for good. Its containers run on. */
export function retire(mesh: Mesh, host: Host): void {
  killAgent(host);
  host.isGone = true;
  mesh.retired.set(host, null);
  // The engine may still finish earlier requests.
  after(mesh.world, LAST_WORK_MS, () => mesh.retired.set(host, containersOf(host)));
}

export const containersOf = (host: Host): string[] => running(host.engine).map(({ id }) => id);
