import type { Candidate, PlacementFilter, TaskRequest } from './filter.ts';

/** Refuses to create the volumes of a task at another site than its stack names (rule C62). */
export const siteFilter: PlacementFilter = {
  name: 'site',
  refuse: (candidate, item) =>
    item.site?.isBinding && !isAtRequestedSite(candidate, item)
      ? `not at site ${item.site.name}, where its data is to be created`
      : null,
};

export const isAtRequestedSite = (candidate: Candidate, item: TaskRequest): boolean =>
  candidate.site === item.site?.name;
