// Reads problems and events as data, so that a test does not depend on their wording.

import type { Problem } from '../../../protocol/base/contract/problems.ts';
import type { EventInfo } from '../../../protocol/base/contract/streams.ts';
import type { Host } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { api } from '../../hosts/scenario.ts';

/** Lists the problems of the mesh, or those that concern one stack. */
export async function problemsAt(host: Host, stack?: string): Promise<Problem[]> {
  const query = stack === undefined ? {} : { stack };
  const { data } = await api(host).call('GET /status', { query });
  return data.troubles;
}

/** Lists what `shoal events` prints with these arguments. */
export async function eventsAt(host: Host, ...args: string[]): Promise<EventInfo[]> {
  const printed = await tell(host, 'events', '--json', ...args);
  const lines = printed.split('\n').filter((line) => line !== '');
  return lines.map((line) => JSON.parse(line));
}
