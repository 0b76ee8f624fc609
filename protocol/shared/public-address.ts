/** Tells addresses whose packets may cross the internet. */
import { blockWith, isPrivate } from '../addresses/range.ts';

export function isPublic(address: string): boolean {
  const first = blockWith(address);
  return first !== undefined && !isPrivate({ first, bits: 24 }) && !/^(?:127|169\.254)\./.test(address);
}
