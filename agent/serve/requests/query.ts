import { ApiError } from '../../base/api-error.ts';

/** Reads a whole number from the query. Undefined: it is missing. Throws BAD_REQUEST for anything else. */
export function wholeNumber(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  const value = Number(text);
  if (Number.isSafeInteger(value) && value >= 0) return value;
  throw new ApiError('BAD_REQUEST', `${name}=${text}: use a whole number`);
}

/** Reads how long a command wants new tasks watched. */
export const monitorIn = (query: URLSearchParams): { monitorMs?: number } => ({
  monitorMs: wholeNumber(query, 'monitorMs'),
});
