/** Checks the addresses that a backup would restore after a failed release. */

import { expect } from 'vitest';
import { publishedAddresses } from '../../../protocol/model/services/published.ts';
import { specToBackUp } from '../../../protocol/views/backups/version.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { type Story, toldSoFar } from './story.ts';

/** The neighbour is saved with the addresses of the last file that has worked. */
export function expectSavedNeighbour(story: Story, host: Host): void {
  const { files } = story.promised;
  const { neighbour } = files[0]!;
  // `failure_action: continue` asks for the new release whatever happens.
  if (!neighbour || files.some(({ update }) => update.FailureAction === 'continue')) return;
  const state = stateOf(host);
  const service = [...state.services.values()].find(({ name }) => name === 's_api')!;
  const saved = publishedAddresses(specToBackUp(state, service) ?? service.spec);
  expect(saved, toldSoFar(story)).toEqual([`${neighbour.published}/tcp`, neighbour.domain]);
}
