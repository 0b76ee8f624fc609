import { oneOf } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const utsNamespaceOption = labelOption('HostConfig.UTSMode', oneOf('host'), 'uts');
