import { matching } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

const address = matching(17, /^[\da-f]{2}([:-][\da-f]{2}){5}$/i, 'an address such as 02:42:ac:11:00:02');

export const macAddressOption = createLabelOption('MacAddress', address, 'mac_address', { reach: 'mesh' });
