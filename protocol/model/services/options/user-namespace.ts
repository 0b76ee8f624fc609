import { oneOf } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const userNamespaceOption = labelOption('HostConfig.UsernsMode', oneOf('host'), 'userns_mode');
