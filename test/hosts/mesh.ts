// Makes one mesh of the agents of a bed.
import { shoal } from '../cli/run.ts';
import { type Bed, type Host, type Hosts, ok } from './bed.ts';
import { isAtHome } from './sites/layout.ts';
import { load } from './state.ts';

/** Returns the flags with which a host of this bed enters a mesh. */
export const siteFlags = (bedName: string, { index }: Host): string[] =>
  isAtHome(load(bedName), index) ? ['--site', 'home'] : [];

/** Lists the hosts that are not behind a home router. */
export const reachableHosts = (bed: Hosts): Host[] =>
  bed.hosts().filter(({ index }) => !isAtHome(load(bed.name), index));

/**
 * Runs `shoal init` on the first reachable host, then `shoal join` on all others at once, each with its own
 * invite.
 */
export async function formMesh(bed: Bed): Promise<void> {
  const [first] = reachableHosts(bed);
  if (!first) return;
  const others = bed.hosts().filter(({ index }) => index !== first.index);
  await tell(first, 'init');
  await Promise.all(
    others.map(async (host) => {
      const invite = await tell(first, 'invite');
      await tell(host, 'join', invite, ...siteFlags(bed.name, host));
    }),
  );
}

/**
 * Runs a command that must succeed, and returns its output. It runs in this process, since starting Node
 * takes longer than most commands.
 */
export async function tell({ name, shoalSocket }: Host, ...args: string[]): Promise<string> {
  const { code, out, err } = await shoal(args, { socket: shoalSocket });
  return ok({ code, stdout: out, stderr: err }, `${name}: shoal ${args[0]}`);
}
