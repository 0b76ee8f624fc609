import type { PlacementFilter } from './filter.ts';

/** Refuses hosts that cannot read a config or secret of the service. */
export const configAndSecretFilter: PlacementFilter = {
  name: 'files',
  refuse: (candidate, item) => candidate.filesMissing(item.service),
};
