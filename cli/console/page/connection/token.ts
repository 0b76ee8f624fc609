/**
 * Keeps the token in the storage of this origin. A cookie would also go to every other port of this machine.
 */
const KEY = 'shoal-console-token';

/**
 * The token of a link stays with its tab until the console has accepted it, so a wrong link replaces none.
 */
export const offerToken = (token: string): void => sessionStorage.setItem(KEY, token);

export function settleToken(isAccepted: boolean): void {
  const offered = sessionStorage.getItem(KEY);
  if (offered && isAccepted) localStorage.setItem(KEY, offered);
  sessionStorage.removeItem(KEY);
}

/** Returns a text that may be offered as a subprotocol, also without a token. */
export const storedToken = (): string =>
  /^[\w-]+$/.exec(sessionStorage.getItem(KEY) ?? localStorage.getItem(KEY) ?? '')?.[0] ?? 'none';
