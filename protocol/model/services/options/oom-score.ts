import { integer } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const oomScoreOption: SpecOption<number> = {
  key: 'TaskTemplate.ContainerSpec.OomScoreAdj',
  check: integer(-1_000, 1_000),
  toDocker: (OomScoreAdj) => ({ HostConfig: { OomScoreAdj } }),
  name: 'oom_score_adj',
  reach: { of: (score) => (score < 0 ? 'mesh' : 'stack') },
};
