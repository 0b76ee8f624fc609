// Reads troubles and events as data, so that a test does not depend on their wording.
import type { EventInfo } from '../../../protocol/base/contract/streams.ts';
import type { Trouble } from '../../../protocol/base/contract/troubles.ts';
import type { Host } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { api } from '../../hosts/scenario.ts';

/** Lists the troubles of the mesh, or those that concern one stack. */
export async function troublesAt(host: Host, stack?: string): Promise<Trouble[]> {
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
