/** The part of `shoal doctor` that shows the encryption of each pair of hosts. */
import type { NetworkCheckInfo } from '../../../protocol/base/contract/api.ts';
import type { Style } from './output.ts';
import { table } from './table.ts';

/** Eight hosts have 28 pairs. With more, only the unencrypted pairs are listed. */
const MAX_LISTED = 28;

const WORDS = { encrypted: 'encrypted', changing: 'switching over', down: 'down', 'cut-off': 'cut off' };

/** Empty while encryption is off. A pair counts as encrypted only if both directions are. */
export function encryptionLines({ hosts, pairs }: NetworkCheckInfo, style: Style): string[] {
  const found = new Map<string, { ends: string[]; word: string }>();
  for (const { from, to, encryption } of pairs) {
    const ends = [from, to].sort();
    const key = ends.join(' <-> ');
    if (encryption && (encryption !== 'encrypted' || !found.has(key)))
      found.set(key, { ends, word: WORDS[encryption] });
  }
  if (found.size === 0) return [];
  const kindOf = (name: string): string => hosts.find(({ host }) => host === name)?.wireGuard ?? 'none';
  const all = [...found].sort(([a], [b]) => (a < b ? -1 : 1));
  const open = all.filter(([, { word }]) => word !== WORDS.encrypted);
  const rows = (all.length > MAX_LISTED ? open : all).map(([key, { ends, word }]) => [
    key,
    { text: word, paint: word === WORDS.encrypted ? style.good : style.bad },
    ends.map(kindOf).join(', '),
  ]);
  return [
    ...(rows.length > 0 ? [table(['pair', 'encryption', 'wireguard'], rows, style), ''] : []),
    `encrypted: ${all.length - open.length} of ${all.length} pairs`,
  ];
}
