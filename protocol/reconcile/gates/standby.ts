import { shorten } from '../../contract/shorten.ts';
import { MAX_WHY } from '../../records/standby.ts';
import { volumesOf } from '../../volumes/of-slot.ts';
import { mustInstall } from '../../volumes/takeover.ts';
import { type Gate, waitFor } from './gate.ts';

/** Waits after a takeover until the standby is in the volume's place (rule F4). */
export const standby: Gate = (state, { service, work }) => {
  const volume = volumesOf(state, service, work.slot).find(({ name }) => mustInstall(state, name))?.name;
  if (volume === undefined) return 'go';
  const error = state.standbys.failures.get(volume)?.error;
  if (error === undefined) return waitFor(`the standby copy of ${volume} to be installed`);
  const text = shorten(`the standby copy of ${volume} cannot be installed: ${error}`, MAX_WHY);
  return { wait: { kind: 'other-writer', text } };
};
