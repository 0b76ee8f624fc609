import { oneOf } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const utsNamespace = created('HostConfig.UTSMode', oneOf('host'), 'uts');
