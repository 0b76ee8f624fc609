import { shoalCommand } from '../../../base/text/shell-word.ts';
import { volumeSources, writesVolumes } from '../../../model/volumes/of-slot.ts';
import type { StartGate } from './gate.ts';

/**
 * Keeps the younger of two services with one name off the older one's volumes, also while that one restarts
 * (rules R3, D16).
 */
export const duplicateServiceGate: StartGate = (state, { service }) => {
  const older = state.services.get(service.conflict ?? '');
  const volume =
    older &&
    writesVolumes(service) &&
    volumeSources(service.spec).find((one) => volumeSources(older.spec).includes(one));
  if (!volume) return 'go';
  const text = `${older.name} is using ${volume}: both sides of a network split have deployed this service, so remove one of the two: \`${shoalCommand('service', 'rm', service.name)}\``;
  return { wait: { kind: 'other-writer', text } };
};
