import { text } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const stopSignal: Option<string> = {
  key: 'TaskTemplate.ContainerSpec.StopSignal',
  check: text(),
  toDocker: (StopSignal) => ({ StopSignal }),
  reach: 'stack',
};
