import { oneOf } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const userNamespace = created('HostConfig.UsernsMode', oneOf('host'), 'userns_mode');
