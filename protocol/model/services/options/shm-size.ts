import { SHM_SIZE_LABEL } from '../../../base/formats/labels.ts';
import { ShapeError, type Validator } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

const bytes: Validator<string> = (value, path) => {
  if (typeof value === 'string' && /^\d{1,15}$/.test(value)) return value;
  throw new ShapeError(`${path}: expected a number of bytes as text`);
};

export const shmSizeOption: SpecOption<string> = {
  key: `TaskTemplate.ContainerSpec.Labels.${SHM_SIZE_LABEL}`,
  check: bytes,
  toDocker: (value) => ({ HostConfig: { ShmSize: Number(value) } }),
  name: 'shm_size',
  reach: 'stack',
};
