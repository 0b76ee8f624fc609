/**
 * Domain names as text and as bytes. Text is lower case (ASCII only, RFC 4343), with dots between labels and
 * none at the end; the root is ''. Each character is one byte.
 */

const DOT = 0x2e;

/** Stands for a dot inside a label, so that one label cannot look like two. */
const DOT_IN_LABEL = String.fromCharCode(0x100 + DOT);

const MAX_LABEL_BYTES = 63;
const MAX_NAME_BYTES = 255;

const LOWER: readonly string[] = Array.from({ length: 256 }, (_, byte) =>
  byte === DOT
    ? DOT_IN_LABEL
    : byte >= 0x41 && byte <= 0x5a
      ? String.fromCharCode(byte + 0x20)
      : String.fromCharCode(byte),
);

export const lowerCase = (text: string): string => text.replace(/[A-Z]+/g, (run) => run.toLowerCase());

/** True if the text can be a name: labels of 1 to 63 bytes, 255 bytes in all. */
export function isDnsName(text: string): boolean {
  if (text.length + 2 > MAX_NAME_BYTES) return false;
  let label = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code > 0xff || label > MAX_LABEL_BYTES) return false;
    if (code !== DOT) label++;
    else if (label === 0) return false;
    else label = 0;
  }
  return text === '' || (label > 0 && label <= MAX_LABEL_BYTES);
}

/**
 * Encodes a name with its final zero. Undefined: the text is not a name (empty or long label, over 255
 * bytes).
 */
export function encodeName(text: string): Uint8Array | undefined {
  if (!isDnsName(text)) return undefined;
  const wire = new Uint8Array(text === '' ? 1 : text.length + 2);
  let lengthAt = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code === DOT) lengthAt = i + 1;
    else {
      wire[i + 1] = code;
      wire[lengthAt]!++;
    }
  }
  return wire;
}

/**
 * Reads the name of a question, which has no compression pointers, since nothing comes before it. Undefined:
 * it does not end within the packet, or has over 255 bytes.
 */
export function readName(packet: Uint8Array, start: number): { name: string; end: number } | undefined {
  let name = '';
  for (let at = start; at < packet.length && at - start < MAX_NAME_BYTES;) {
    const length = packet[at++]!;
    if (length === 0) return { name, end: at };
    if (length > MAX_LABEL_BYTES || at + length > packet.length) return undefined;
    if (name !== '') name += '.';
    for (const stop = at + length; at < stop; at++) name += LOWER[packet[at]!]!;
  }
  return undefined;
}

/**
 * Returns the position after a name that may be compressed, or undefined. Pointers are skipped, never
 * followed.
 */
export function skipName(packet: Uint8Array, start: number): number | undefined {
  for (let at = start; at < packet.length && at - start < MAX_NAME_BYTES;) {
    const length = packet[at]!;
    if (length === 0) return at + 1;
    if (length >= 0xc0) return at + 2 <= packet.length ? at + 2 : undefined;
    if (length > MAX_LABEL_BYTES) return undefined;
    at += 1 + length;
  }
  return undefined;
}

/**
 * Removes the domain: `web.shop` under `shop` is `web`, and `shop` itself is ''. Undefined: the name is not
 * in the domain.
 */
export function relativeDnsName(domain: string, name: string): string | undefined {
  if (name === domain) return '';
  const cut = name.length - domain.length - 1;
  return cut > 0 && name[cut] === '.' && name.endsWith(domain) ? name.slice(0, cut) : undefined;
}

/** Returns the name without its first label; '' for a single label. */
export function parentDnsName(name: string): string {
  const dot = name.indexOf('.');
  return dot < 0 ? '' : name.slice(dot + 1);
}

/** Encodes a name without its final zero, so that more can follow. The text must be a name. */
export const encodeNamePrefix = (text: string): Uint8Array =>
  encodeName(text)?.subarray(0, -1) ?? new Uint8Array(0);
