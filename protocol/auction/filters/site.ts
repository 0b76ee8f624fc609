import type { Candidate, Filter, Item } from './filter.ts';

/** Refuses to create the volumes of a task at another site than its stack names (rule C62). */
export const site: Filter = {
  name: 'site',
  refuse: (candidate, item) =>
    item.site?.isBinding && !isAtSite(candidate, item)
      ? `not at site ${item.site.name}, where its data is to be created`
      : null,
};

export const isAtSite = (candidate: Candidate, item: Item): boolean => candidate.site === item.site?.name;
