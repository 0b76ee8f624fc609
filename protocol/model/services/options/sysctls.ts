import { dictionary, text } from '../../../base/wire/shape.ts';
import type { Option } from './option.ts';

export const sysctls: Option<Record<string, string>> = {
  key: 'TaskTemplate.ContainerSpec.Sysctls',
  check: dictionary(text()),
  toDocker: (Sysctls) => ({ HostConfig: { Sysctls } }),
  needs: 'sysctls',
};
