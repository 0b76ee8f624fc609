import { oneOf } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const userNamespaceOption = createLabelOption('HostConfig.UsernsMode', oneOf('host'), 'userns_mode');
