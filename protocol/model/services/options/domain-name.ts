import { text } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const domainNameOption = labelOption('Domainname', text(), 'domainname', { reach: 'stack' });
