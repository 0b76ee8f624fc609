import { dictionary, text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const sysctlsOption: SpecOption<Record<string, string>> = {
  key: 'TaskTemplate.ContainerSpec.Sysctls',
  check: dictionary(text()),
  toDocker: (Sysctls) => ({ HostConfig: { Sysctls } }),
  name: 'sysctls',
};
