// What agents answer about data, in the forms that do not depend on the wording of a message.
import { join } from 'node:path';
import type { EventInfo, VolumeInfo } from '../../../protocol/base/contract/api.ts';
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import type { Problem, ProblemKind } from '../../../protocol/base/contract/problems.ts';
import type { Host } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { api, cli } from '../../hosts/scenario.ts';

/** Runs a command with `--json` that must succeed, and returns its `data`. */
export const dataOf = async <T>(host: Host, ...words: string[]): Promise<T> =>
  JSON.parse(await tell(host, ...words, '--json')).data;

/** Runs a command with `--json` that must end with 1, and returns its error. */
export async function failureOf(host: Host, ...words: string[]): Promise<Failure> {
  const { code, out, err } = await cli(host, ...words, '--json');
  const failure = code === 1 && JSON.parse(out.trim().split('\n').at(-1) || '{}').error;
  if (!failure) throw new Error(`shoal ${words.join(' ')} ended with ${code} and no error: ${err}${out}`);
  return failure;
}

export const volumesAt = async (host: Host): Promise<VolumeInfo[]> =>
  (await api(host).call('GET /volumes', {})).data;

export const volumeAt = async (host: Host, volume: string): Promise<VolumeInfo | undefined> =>
  (await volumesAt(host)).find(({ name }) => name === volume);

export async function problemsAt(host: Host, kind: ProblemKind): Promise<Problem[]> {
  const { data } = await api(host).call('GET /alerts', {});
  return data.filter((problem) => problem.kind === kind);
}

/** Lists the events of one kind in the last hour. */
export async function eventsAt(host: Host, kind: string): Promise<EventInfo[]> {
  const lines = (await tell(host, 'events', '--json')).split('\n').filter(Boolean);
  return lines.map((line): EventInfo => JSON.parse(line)).filter((event) => event.kind === kind);
}

/** The folder of a Docker volume. If the host has its volumes on xfs, only that host sees it. */
export const folderOf = (host: Host, volume: string): string =>
  join(host.dir, 'docker/volumes', volume, '_data');
