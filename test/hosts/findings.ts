// What a host finds wrong, as data: the result of `shoal doctor`, problems, warnings, events, and the codes
// of errors.
import type { EventInfo, NetworkCheckInfo } from '../../protocol/base/contract/api.ts';
import type { IngressCheckInfo } from '../../protocol/base/contract/domains.ts';
import type { Host } from './bed.ts';
import { tell } from './mesh.ts';
import { api, cli } from './scenario.ts';

export interface Checkup extends NetworkCheckInfo {
  /** exit code of the command */
  code: number;
  entry?: IngressCheckInfo;
}

export async function doctorAt(host: Host, ...flags: string[]): Promise<Checkup> {
  const { code, out, err } = await cli(host, 'doctor', '--json', ...flags);
  const { data } = JSON.parse(out);
  if (!data) throw new Error(`${host.name}: ${err}`);
  return { ...data, code };
}

/** Returns the faults that a checkup lists for one host. */
export const faultsOf = ({ hosts }: Checkup, name: string): string[] =>
  hosts.find(({ host }) => host === name)?.faults ?? [];

/** Lists the problems by kind and subject, such as `engine-down h2`. */
export async function problemsAt(host: Host): Promise<string[]> {
  const { data } = await api(host).call('GET /status', {});
  return data.troubles.map(({ kind, subject }) => `${kind} ${subject.name}`);
}

/** Returns the warnings that come with every answer of a host. */
export async function warningsAt(host: Host): Promise<string[]> {
  const { freshness } = await api(host).call('GET /hosts', {});
  return freshness.warnings;
}

export async function eventsAt(host: Host, ...flags: string[]): Promise<EventInfo[]> {
  const lines = (await tell(host, 'events', '--json', ...flags)).split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}

/** Runs a command, and returns the code of its error. Undefined: it has printed none. */
export async function errorCodeOf(host: Host, ...args: string[]): Promise<string | undefined> {
  const { out } = await cli(host, '--json', ...args);
  return JSON.parse(out).error?.code;
}
