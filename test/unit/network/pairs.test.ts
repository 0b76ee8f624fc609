/** The lines of `shoal doctor` about the encryption of each pair of hosts. */
import { expect, it } from 'vitest';
import type { Style } from '../../../cli/base/output/output.ts';
import { encryptionLines } from '../../../cli/commands/doctor.ts';
import type { NetworkCheckInfo } from '../../../protocol/base/contract/api.ts';

type Encryption = NetworkCheckInfo['pairs'][number]['encryption'];

const PLAIN = new Proxy({}, { get: () => (text: string) => text }) as Style;
const WORKS = { underlayMs: 1, overlayMs: 1, fault: null };

function shown(there: Encryption, back: Encryption): string {
  const pairs = [
    { ...WORKS, from: 'h1', to: 'h2', encryption: there },
    { ...WORKS, from: 'h2', to: 'h1', encryption: back },
  ];
  return encryptionLines({ range: null, hosts: [], pairs, advice: [] }, PLAIN).join('\n');
}

it.each<[Encryption, Encryption, RegExp]>([
  [undefined, undefined, /^$/],
  ['encrypted', 'encrypted', /h1 <-> h2 +encrypted.*encrypted: 1 of 1 pairs/s],
  ['encrypted', 'changing', /h1 <-> h2 +switching over.*encrypted: 0 of 1 pairs/s],
  ['down', 'encrypted', /h1 <-> h2 +down.*encrypted: 0 of 1 pairs/s],
  ['cut-off', 'cut-off', /h1 <-> h2 +cut off.*encrypted: 0 of 1 pairs/s],
])('a pair that is %s one way and %s the other is shown as %s', (there, back, lines) => {
  expect(shown(there, back)).toMatch(lines);
});
