import { text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const stopSignalOption: SpecOption<string> = {
  key: 'TaskTemplate.ContainerSpec.StopSignal',
  check: text(),
  toDocker: (StopSignal) => ({ StopSignal }),
  reach: 'stack',
};
