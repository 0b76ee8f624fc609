/** Breaks hosts for good, each in its own way, after all others are repaired. */
import { hang } from '../engine/engine.ts';
import { cutPower, freeze, type Host, killAgent } from '../machine/host.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { cutBothWays } from '../network/paths.ts';

/**
 * How a host stays broken. `off`: no power. `lossy`: some packets from and to it are lost, but it counts as
 * repaired. `down`: its agent does not run, and its containers go on.
 */
export const BROKEN = ['off', 'cut', 'frozen', 'full', 'hung', 'lossy', 'down'] as const;
export type Broken = (typeof BROKEN)[number];

/** True if the host's kernel answers but its agent does not. */
export const isAgentSilent = (how: Broken): boolean => how === 'frozen' || how === 'down';

/** With this loss no host may be judged failed (see checks/anytime-no-false-death.ts). */
const LOSS = 0.08;
const FOR_EVER_MS = 1e9;

/** Reads `NAME HOW` of a plan. A name alone means a host without power. */
export function brokenOf(entry: string): { name: string; how: Broken } {
  const [name = '', word] = entry.split(' ');
  return { name, how: BROKEN.find((known) => known === word) ?? 'off' };
}

/** Breaks one host, after all else is repaired. */
export function breakForGood(mesh: Mesh, host: Host, how: Broken): void {
  const { paths } = mesh.net;
  const others = mesh.hosts.filter((other) => other !== host);
  if (how === 'lossy') {
    for (const other of others)
      for (const way of [`${host.id}>${other.id}`, `${other.id}>${host.id}`]) paths.lossy.set(way, LOSS);
    return;
  }
  mesh.outside.set(host, how);
  if (how === 'cut') for (const other of others) cutBothWays(paths, host.id, other.id);
  else if (how === 'frozen') freeze(host, FOR_EVER_MS);
  else if (how === 'down') killAgent(host);
  else if (how === 'full') host.disk.isFull = true;
  else if (how === 'hung') hang(host.engine);
  else cutPower(host);
}
