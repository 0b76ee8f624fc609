/**
 * Follows what happens to guests outside this API: their engine restarts and removes them, and services come
 * to their networks.
 */
import { ownGuests } from '../../../../protocol/network/overlay/guests.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import type { Log } from '../../../base/system/log.ts';
import { everySeconds } from '../../../base/system/periodic.ts';
import { containersByAddress, inGuestQueue, type LocalEngine } from './own-engine.ts';
import { configureGuestNetworking } from './wiring.ts';

const LOOK_EVERY_S = 2;

async function look(local: LocalEngine): Promise<void> {
  const { member } = local.host;
  if (!member?.loop.read((state) => ownGuests(state).length > 0)) return;
  const listed = await inGuestQueue(async () => {
    const containers = await containersByAddress(local);
    for (const { address } of member.loop.read(ownGuests))
      if (!containers.has(address))
        await new Promise((done) => member.loop.command({ command: 'setGuest', address, guest: null }, done));
    return containers;
  });
  await configureGuestNetworking(local, undefined, listed);
}

/** Runs until the returned function is called. A host without guests asks its engine nothing. */
export function watchGuestContainers({ log, ...local }: LocalEngine & { log: Log }): () => void {
  let isLooking = false;
  let told = '';
  return everySeconds(LOOK_EVERY_S, async () => {
    if (isLooking) return;
    isLooking = true;
    const fault = await look(local).then(() => '', oneLineOf);
    if (fault !== '' && fault !== told)
      log('warn', `containers on attachable networks cannot be checked: ${fault}`);
    [isLooking, told] = [false, fault];
  });
}
