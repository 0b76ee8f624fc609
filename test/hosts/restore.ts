// Brings a bed into the same state before each test, whatever the last test left behind.
import { type Bed, type HostStatus, ok, until } from './bed.ts';
import { running } from './containers.ts';
import { deploy, HEAL_MS, hostsAt, servicesAt, untilAllAlive } from './scenario.ts';

/** The compose file of each stack. */
export type Stacks = Readonly<Record<string, string>>;

/**
 * Repairs cables, raises hosts, starts engines and agents, activates drained hosts, and leaves only these
 * stacks running. On a bed in order this takes a second.
 */
export async function restore(bed: Bed, stacks: Stacks = {}): Promise<void> {
  await bed.healAll();
  await Promise.all(bed.status().map((status) => revive(bed, status)));
  await untilAllAlive(bed);
  for (const { name, availability } of await hostsAt(bed.host(1))) {
    if (availability === 'drain') ok(await bed.shoal(1, 'host', 'activate', name));
  }
  await removeOthers(bed, stacks);
  for (const [name, compose] of Object.entries(stacks)) await deploy(bed, 1, name, compose);
}

async function revive(bed: Bed, { host: { index }, on, enginePid, agentPid }: HostStatus): Promise<void> {
  if (!on) return bed.raise(index);
  if (enginePid === undefined) await bed.startEngine(index);
  if (agentPid === undefined) return bed.startAgent(index);
  bed.thaw(index);
}

async function removeOthers(bed: Bed, stacks: Stacks): Promise<void> {
  const isOther = ({ stack }: { stack: string | null }): boolean =>
    stack === null || !Object.hasOwn(stacks, stack);
  const others = (await servicesAt(bed.host(1))).filter(isOther).map(({ name }) => name);
  if (others.length === 0) return;
  ok(await bed.shoal(1, 'rm', ...others));
  await until('nothing of other stacks runs', HEAL_MS, async () => {
    const found = await Promise.all(others.map((name) => running(bed, name)));
    return found.flat().length === 0;
  });
}
