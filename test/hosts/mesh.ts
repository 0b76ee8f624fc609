// Makes one mesh of the agents of a bed.
import { join } from 'node:path';
import { type Ran, shoal } from '../cli/run.ts';
import { type Bed, type Host, type Hosts, ok } from './bed.ts';
import { run } from './run.ts';
import { isAtHome } from './sites/layout.ts';
import { load, otherTreeOf } from './state.ts';

/** Returns the flags with which a host of this bed enters a mesh. */
export const siteFlags = (bedName: string, { index }: Host): string[] =>
  isAtHome(load(bedName), index) ? ['--site', 'home'] : [];

/** Lists the hosts that are not behind a home router. */
export const reachableHosts = (bed: Hosts): Host[] =>
  bed.hosts().filter(({ index }) => !isAtHome(load(bed.name), index));

export interface MeshChoice {
  /** true: the mesh is encrypted, as a user's is */
  isEncrypted?: boolean;
}

/**
 * Makes a host the first of a mesh, which is plain unless a test asks for encryption: `wireguard-go` would
 * take processor time from every test. The command of release 0.8 has the other default, and no flag for off.
 */
export async function initMesh(host: Host, { isEncrypted = false }: MeshChoice = {}): Promise<void> {
  if (otherTreeOf(host) === undefined) await tell(host, 'init', ...(isEncrypted ? [] : ['--no-encrypt']));
  else if (isEncrypted) await tell(host, 'init', '--encrypt');
  else {
    await tell(host, 'init');
    await tell(host, 'network', 'encrypt', 'off');
  }
}

/**
 * Runs `shoal init` on the first reachable host, then `shoal join` on all others at once, each with its own
 * invite.
 */
export async function formMesh(bed: Bed, choice: MeshChoice = {}): Promise<void> {
  const [first] = reachableHosts(bed);
  if (!first) return;
  const others = bed.hosts().filter(({ index }) => index !== first.index);
  await initMesh(first, choice);
  await Promise.all(
    others.map(async (host) => {
      const invite = await tell(first, 'invite');
      await tell(host, 'join', invite, ...siteFlags(bed.name, host));
    }),
  );
}

const MAX_COMMAND_MS = 400_000;

/**
 * Runs the command of a host's own release with its agent, and returns the output that a user sees. Today's
 * runs in this process, since starting Node takes longer than most commands.
 */
export async function cli(host: Host, ...args: string[]): Promise<Ran> {
  const tree = otherTreeOf(host);
  if (tree === undefined) return shoal(args, { socket: host.shoalSocket });
  const options = { env: { SHOAL_SOCKET: host.shoalSocket }, timeoutMs: MAX_COMMAND_MS };
  const { code, stdout, stderr } = await run([join(tree, 'cli/shoal'), ...args], options);
  return { code, out: stdout, err: stderr };
}

/** Runs a command that must succeed, and returns its output. */
export async function tell(host: Host, ...args: string[]): Promise<string> {
  const { code, out, err } = await cli(host, ...args);
  return ok({ code, stdout: out, stderr: err }, `${host.name}: shoal ${args[0]}`);
}
