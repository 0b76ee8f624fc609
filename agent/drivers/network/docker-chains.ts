/**
 * Looks for Docker's iptables chains. Docker makes them only when it starts, and a reload of the host's
 * firewall deletes them; then no container with a published port can start.
 */
import { readdir, readFile } from 'node:fs/promises';
import { hasLegacyIptables } from '../../base/system/accept-rules.ts';
import { execTool, type SystemTool, ToolTimedOut } from '../../base/system/tools.ts';
import { type DockerApi, getField, stringField } from '../engine/docker/connection.ts';

const ASK_MS = 2_000;

/**
 * Names the table in which packets no longer lead to Docker's chains. Null: all chains are there. Rejects if
 * iptables is too slow.
 */
export async function findLostDockerChains(): Promise<string | null> {
  const tools: SystemTool[] = hasLegacyIptables()
    ? ['iptables', 'iptables-nft', 'iptables-legacy']
    : ['iptables'];
  const found = await Promise.all(tools.map(missingOf));
  return found.includes(null) ? null : (found[0] ?? null);
}

/** The rule in each table that leads to Docker's chains, in all versions of Docker. */
const LEADS = { nat: /^-A PREROUTING .*-j DOCKER$/m, filter: /^-A FORWARD -j DOCKER-USER$/m } as const;

async function missingOf(tool: SystemTool): Promise<string | null> {
  for (const [table, lead] of Object.entries(LEADS)) {
    const listed = await execTool(tool, ['-w', '-t', table, '-S']).catch((error) =>
      error instanceof ToolTimedOut ? Promise.reject(error) : '',
    );
    if (!lead.test(listed)) return table;
  }
  return null;
}

/**
 * True if the FORWARD policy drops packets while Docker's rules are gone, as after `iptables -F`. Without
 * Docker's rules, the agent adds no accept rules either.
 */
export async function isForwardingDropped(): Promise<boolean> {
  const listed = await execTool('iptables', ['-w', '-S', 'FORWARD']);
  return listed.includes('-P FORWARD DROP') && !LEADS.filter.test(listed);
}

/**
 * True if Docker uses iptables. Docker 28 and later say so; for older ones its command line and settings file
 * do.
 */
export async function dockerUsesIptables(connection: DockerApi): Promise<boolean> {
  const info = await connection.call('return its system info', ASK_MS, (docker) => docker.info());
  const driver = stringField(getField(info, 'FirewallBackend'), 'Driver');
  if (driver !== undefined) return driver.startsWith('iptables');
  const line = await commandLine();
  if (line === null || line.some((word) => /^--iptables=(?:false|0|f)$/i.test(word))) return false;
  const settings = await readFile(dockerdConfigPath(line), 'utf8').catch(() => '');
  return !/"iptables"\s*:\s*false/.test(settings);
}

/** Finds the settings file in an engine's command line (`words`), as the next word or after a `=`. */
export const dockerdConfigPath = (words: readonly string[]): string =>
  /(?:^|\0)--config-file[=\0]([^\0]+)/.exec(words.join('\0'))?.[1] ?? '/etc/docker/daemon.json';

/** Returns the command line of the Docker engine. Null: none is visible, as from inside a container. */
async function commandLine(): Promise<string[] | null> {
  for (const pid of await readdir('/proc')) {
    if (!/^\d+$/.test(pid)) continue;
    const words = (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')).split('\0');
    if (words[0]?.split('/').at(-1) === 'dockerd') return words;
  }
  return null;
}
