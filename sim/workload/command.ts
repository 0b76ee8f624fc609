/** Gives commands to any host, on whichever side of a partition. */
import type { Command } from '../../protocol/base/input.ts';
import type { Random } from '../../protocol/base/random.ts';
import type { Host } from '../machine/host.ts';
import { command, hostNamed, type Mesh } from '../mesh/mesh.ts';
import { type Action, type Args, pick } from '../run/event.ts';
import { withConsent } from './consent.ts';
import { withFindings } from './search.ts';

/** Names that all operations share. */
export const NAMES = ['web', 'api', 'db', 'queue'];

/**
 * Makes an operation that gives the drawn commands. `draw` returns null if there is nothing to command now.
 */
export const commanding = (what: string, draw: (mesh: Mesh, random: Random) => Command | null): Action => ({
  draw: (mesh, random) => {
    const given = draw(mesh, random);
    const hosts = reachable(mesh);
    if (!given || hosts.length === 0) return [];
    return [{ afterMs: 0, what, args: { host: pick(random, hosts).name, command: given } }];
  },
  act: give,
});

/** Gives the command of an event to its host. */
export function give(mesh: Mesh, { host: name = '', command: given }: Args): string {
  const host = hostNamed(mesh, name);
  if (!host?.agent || !given) return `${name} has no agent`;
  command(mesh, host, withConsent(host, withFindings(mesh, host, given)));
  return `${name}: ${textOf(given)}`;
}

/** Hosts that operators may still use: not those that are gone for good. */
export const reachable = (mesh: Mesh): Host[] => mesh.hosts.filter((host) => !host.isGone);

const textOf = (what: Command): string =>
  what.command === 'deploy'
    ? what.services
        .map((s) => `${s.Name} ${s.TaskTemplate.ContainerSpec.Image} ${JSON.stringify(s.Mode)}`)
        .join() + (what.prune ? ' --prune' : '')
    : Object.values(what)
        .map((value) => (typeof value === 'object' ? JSON.stringify(value) : value))
        .join(' ');
