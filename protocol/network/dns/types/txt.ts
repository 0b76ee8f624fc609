/** TXT: a host's state and labels, as `KEY=VALUE` (RFC 6763), and the version of our scheme of names. */
import type { ZoneRecord } from '../record.ts';
import type { DnsRecordType } from './record-type.ts';

/** Version of the scheme of names in `owners.ts` (semantic versioning). Kubernetes' DNS offers the same. */
const SCHEME_VERSION = '1.0.0';

const MAX_STRING_BYTES = 255;

/** Encodes text as UTF-8. Plain JavaScript has no other function for it. */
const bytesOf = (text: string): Uint8Array =>
  Uint8Array.from(
    encodeURIComponent(text.toWellFormed()).replace(/%(..)/g, (_, hex) =>
      String.fromCharCode(Number.parseInt(hex, 16)),
    ),
    (character) => character.charCodeAt(0),
  );

/** Makes a record of strings. Strings that are too long are cut. */
function textRecord(strings: readonly string[]): ZoneRecord {
  const parts = strings.map((text) => {
    const bytes = bytesOf(text).subarray(0, MAX_STRING_BYTES);
    return Uint8Array.of(bytes.length, ...bytes);
  });
  return { parts, text: strings.map((text) => JSON.stringify(text)).join(' ') };
}

export const txtRecordType: DnsRecordType = {
  code: 16,
  name: 'TXT',
  records(_zone, subject) {
    if (subject.kind === 'version') return [textRecord([SCHEME_VERSION])];
    if (subject.kind !== 'host') return [];
    return subject.hosts.map(({ alive, labels = {} }) =>
      textRecord([
        `state=${alive ? 'alive' : 'down'}`,
        ...Object.entries(labels).map(([key, value]) => `${key}=${value}`),
      ]),
    );
  },
};
