/**
 * Resolves a name in a process of its own. Node's lookup cannot be cancelled, and without DNS it would delay
 * the agent's exit.
 */
import { execFile } from 'node:child_process';
import { isIP } from 'node:net';
import { promisify } from 'node:util';

export interface ResolvedAddress {
  address: string;
  family: number;
}

export async function resolveHostname(host: string, ms: number): Promise<ResolvedAddress[]> {
  if (isIP(host)) return [{ address: host, family: isIP(host) }];
  const { stdout } = await promisify(execFile)('getent', ['ahosts', '--', host], { timeout: ms });
  const addresses = new Set(stdout.match(/^[\da-f.:]+(?=\s)/gm));
  return [...addresses].map((address) => ({ address, family: isIP(address) }));
}
