import { text } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const domainName = created('Domainname', text(), 'domainname', { reach: 'stack' });
