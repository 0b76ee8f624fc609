/** Recognizes and normalizes addresses whose packets may cross the internet. */
import { ipBlockOf, isPrivateRange } from '../addresses/range.ts';

export function isPublicIpv4(address: string): boolean {
  const first = ipBlockOf(address);
  return first !== undefined && !isPrivateRange({ first, bits: 24 }) && !/^(?:127|169\.254)\./.test(address);
}

/**
 * Returns the one way in which shoal writes an IPv4 or IPv6 address (RFC 5952). Null: the text is neither.
 */
export function canonicalIpAddress(written: string): string | null {
  if (/^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)\.){4}$/.test(`${written}.`)) return written;
  const [head = [], tail, ...more] = written.split('::').map((half) => (half === '' ? [] : half.split(':')));
  const given = [...head, ...(tail ?? [])];
  const isWhole = tail ? given.length < 8 : given.length === 8;
  if (more.length > 0 || !isWhole || !given.every((group) => /^[\da-f]{1,4}$/i.test(group))) return null;
  const groups = [...head, ...Array<string>(8 - given.length).fill('0'), ...(tail ?? [])];
  const text = `:${groups.map((group) => Number.parseInt(group, 16).toString(16)).join(':')}:`;
  const [zeros] = (text.match(/:0(?::0)+:/g) ?? []).sort((a, b) => b.length - a.length);
  return (zeros ? text.replace(zeros, '::') : text).replace(/^:(?!:)|(?<!:):$/g, '');
}

/** Reads the label `shoal.public-address`. Null: it has something else than one or two addresses. */
export function readPublicAddresses(label: string): string[] | null {
  const found = label.split(/[\s,]+/).flatMap((word) => (word === '' ? [] : [canonicalIpAddress(word)]));
  return found.length <= 2 && found.every((one) => one !== null) ? found : null;
}
