/** The script of the printed link: it takes the token out of the address, so that no bookmark or screenshot contains it. */
import { keepToken } from './token.ts';

if (location.hash.length > 1) keepToken(location.hash.slice(1));
location.replace('/');
