import type { PlacementFilter } from './filter.ts';

export const engineFilter: PlacementFilter = {
  name: 'engine',
  refuse: (candidate) => (candidate.engineUp ? null : 'its container engine does not answer'),
};
