import { text } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const domainNameOption = createLabelOption('Domainname', text(), 'domainname', { reach: 'stack' });
