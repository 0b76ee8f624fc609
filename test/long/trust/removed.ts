// Waits for a removed host to leave, and lets it try to join again.
import type { Ran } from '../../cli/run.ts';
import { type Host, until } from '../../hosts/bed.ts';
import { cli, HEAL_MS } from '../../hosts/scenario.ts';

export const untilLeft = (host: Host): Promise<boolean> =>
  until(`${host.name} has left`, HEAL_MS, async () =>
    (await cli(host, 'hosts')).err.includes('was removed from the mesh'),
  );

/** A host tells of its removal while it still stops its containers, and refuses to join until it has. */
export async function joinAfterRemoval(host: Host, invite: string): Promise<Ran> {
  await untilLeft(host);
  return until(`${host.name} can join`, HEAL_MS, async () => {
    const ran = await cli(host, 'join', invite);
    return ran.err.includes('joining or leaving') ? undefined : ran;
  });
}
