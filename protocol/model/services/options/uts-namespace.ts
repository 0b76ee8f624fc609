import { oneOf } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const utsNamespaceOption = createLabelOption('HostConfig.UTSMode', oneOf('host'), 'uts');
