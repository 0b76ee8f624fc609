/** A takeover has given up writes, and no person has dealt with that (rule F10). */

import { secondText } from '../../base/words/volume-info.ts';
import type { Taken } from '../../model/volumes/aside.ts';
import { type Check, shoal } from './finding.ts';

/** The span is rounded outwards, to whole seconds. */
const spanText = (since: number | null, until: number): string =>
  `the writes from ${since === null ? 'its last standby copy' : secondText(since)} to ${secondText(until + 999)}`;

export const takenOver: Check<Taken> = (_, { volume, from, to, since, until, aside }) => {
  if (!aside)
    return {
      kind: 'taken-over',
      severity: 'warning',
      text: `${volume} has failed over from ${from} to ${to}, and is missing ${spanText(since, until ?? 0)}`,
      cause: `those writes are only on ${from}, as are any later ones if that host kept running`,
      done: `shoal sets the data of ${from} aside when that host is back; \`${shoal('volume', 'accept', volume)}\` clears this alert`,
      command: shoal('volume', 'ls'),
    };
  const verb = (word: string): string => `\`${shoal('volume', word, aside.name)}\``;
  return {
    kind: 'set-aside',
    severity: 'warning',
    text: `${volume} is missing ${spanText(since, Math.max(aside.at, since ?? 0))}, which are kept in the volume ${aside.name}`,
    cause: `it has failed over from ${from} to ${to}`,
    done: `shoal keeps that volume: ${verb('revert')} goes back to it, and ${verb('accept')} or ${verb('rm')} clears this alert`,
    command: shoal('volume', 'ls'),
  };
};
