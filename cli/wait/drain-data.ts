/** Handles the data on a host that is drained. A task with data can leave the host only together with that data. */
import type { VolumeInfo } from '../../protocol/contract/api.ts';
import { isFolder } from '../../protocol/contract/folder.ts';
import type { Context } from '../context.ts';
import { carryVolume } from '../copy/volume.ts';
import { leftBehind } from '../deploy/unnamed-notes.ts';
import { CommandError } from '../failure.ts';

const usedOn = async (context: Context, hostId: string): Promise<VolumeInfo[]> => {
  const { data } = await context.call('GET /volumes', {});
  return data.filter(
    ({ hostId: home, usedBy, isRemote }) => home === hostId && usedBy.length > 0 && !isRemote,
  );
};

/** Names the tasks that wait until the host is active again, and what would move them. */
export const tellStaying = async (context: Context, host: { id: string; name: string }): Promise<void> => {
  // The host is drained by now, so ignore a failure of this request.
  const used = await usedOn(context, host.id).catch(() => []);
  for (const line of leftBehind(used)) context.tell(line);
  const staying = used.filter(({ unnamed }) => !unnamed);
  for (const { name, usedBy } of staying) {
    const advice = isFolder(name)
      ? 'a bind mount stays with its host, a named volume could move'
      : `\`shoal volume move ${name} --to HOST\` moves it`;
    context.tell(`${usedBy.join(', ')} stops, since its data is in ${name} on ${host.name}: ${advice}`);
  }
  if (staying.some(({ name }) => !isFolder(name)))
    context.tell(`\`shoal host drain ${host.name} --with-data\` moves all of them`);
};

/** Moves the data of all tasks to other hosts, one volume after the other. Throws before the host is drained if a volume cannot move. */
export const moveData = async (context: Context, host: { id: string; name: string }): Promise<void> => {
  // Volumes of one task move together, so list the volumes again after each move.
  for (;;) {
    const next = (await usedOn(context, host.id)).find(({ unnamed }) => !unnamed);
    if (!next) return;
    try {
      await carryVolume(context, next.name);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      throw new CommandError({ code: error.code, message: `${host.name} was not drained: ${error.message}` });
    }
    const { data } = await context.call('GET /volumes/:volume', { params: { volume: next.name } });
    context.tell(`moved ${next.name} to ${data.host}, with ${next.usedBy.join(', ')}`);
  }
};
