import { ULIMIT_NAMES } from '../../../base/formats/ulimit-names.ts';
import { integer, list, object, oneOf, ShapeError, type Validator } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

interface Ulimit {
  Name: string;
  /** -1: unlimited */
  Soft: number;
  Hard: number;
}

const shape = object({
  Name: oneOf(...ULIMIT_NAMES),
  Soft: integer(-1),
  Hard: integer(-1),
});

const ulimit: Validator<Ulimit> = (value, path) => {
  const checked = shape(value, path);
  const { Soft, Hard } = checked;
  if (Hard !== -1 && (Soft === -1 || Soft > Hard))
    throw new ShapeError(`${path}: expected Soft to be at most Hard, ${Hard}`);
  return checked;
};

export const ulimitsOption: SpecOption<Ulimit[]> = {
  key: 'TaskTemplate.ContainerSpec.Ulimits',
  check: list(ulimit),
  toDocker: (Ulimits) => ({ HostConfig: { Ulimits } }),
  name: 'ulimits',
  reach: { of: (all) => (all.some(({ Name }) => Name === 'rtprio' || Name === 'nice') ? 'mesh' : 'stack') },
};
