/**
 * Keeps the token in the storage of this origin. A cookie would also go to every other port of this machine.
 */
const KEY = 'shoal-console-token';

export const keepToken = (token: string): void => localStorage.setItem(KEY, token);

/** Returns a text that may be offered as a subprotocol, also without a token. */
export const storedToken = (): string => /^[\w-]+$/.exec(localStorage.getItem(KEY) ?? '')?.[0] ?? 'none';
