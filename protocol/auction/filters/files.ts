import type { Filter } from './filter.ts';

/** Refuses hosts that cannot read a config or secret of the service. */
export const files: Filter = {
  name: 'files',
  refuse: (candidate, item) => candidate.filesMissing(item.service),
};
