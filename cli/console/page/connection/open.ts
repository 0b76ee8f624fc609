/** Takes the token out of the printed link's address, so that no bookmark or screenshot contains it. */
import { OPEN_PATH } from '../../messages.ts';
import { offerToken } from './token.ts';

if (location.pathname === OPEN_PATH) {
  if (location.hash.length > 1) offerToken(location.hash.slice(1));
  history.replaceState(null, '', '/');
}
