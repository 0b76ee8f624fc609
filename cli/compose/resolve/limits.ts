import type { ServiceDraft } from '../draft.ts';

const LIMITS = [
  { name: 'cpus', group: 'limits', amount: 'NanoCPUs', place: 'Resources.Limits.NanoCPUs' },
  { name: 'mem_limit', group: 'limits', amount: 'MemoryBytes', place: 'Resources.Limits.MemoryBytes' },
  { name: 'pids_limit', group: 'limits', amount: 'Pids', place: 'Resources.Limits.Pids' },
  {
    name: 'mem_reservation',
    group: 'reservations',
    amount: 'MemoryBytes',
    place: 'Resources.Reservations.MemoryBytes',
  },
] as const;

/** Names the service's own keys, such as `mem_limit`, whose values contradict those below `deploy`. Docker Compose refuses them too. */
export const contradictions = ({ options, deploy, scale }: ServiceDraft): string[] => [
  ...(scale && deploy?.replicas && scale.count !== deploy.replicas.count ? ['scale'] : []),
  ...LIMITS.filter(({ group, amount, place }) => {
    const values = new Set([options?.get(place), deploy?.resources?.[group]?.[amount]]);
    values.delete(undefined);
    return values.size > 1;
  }).map(({ name }) => name),
];
