/** Lists the whole standbys on this host's disk. Each has a note of its origin, which is stored with the copy. */
import type { HeldCopy } from '../../protocol/contract/standby.ts';
import type { Member } from '../member.ts';
import { listMirrors } from '../mirror/copies.ts';

type Origin = Pick<HeldCopy, 'from' | 'line'>;

export const noteOf = ({ from, line }: Origin): string => `${from} ${line}`;

export function originIn(note: string | null | undefined): Origin | null {
  const [, from, line] = /^(\S+) (\d+)$/.exec(note ?? '') ?? [];
  return from === undefined ? null : { from, line: Number(line) };
}

export const listHeld = async (member: Pick<Member, 'engine'>): Promise<HeldCopy[]> =>
  (await listMirrors(member)).flatMap(({ volume, purpose, takenAtMs, note }) => {
    const origin = originIn(note);
    return purpose === 'standby' && takenAtMs !== null && origin
      ? { volume, ...origin, takenAt: takenAtMs }
      : [];
  });

/** Tells the core what the disk has now, and returns that. Reports take turns, so that an older list never follows a newer one. */
export function reportHeld(member: Member): Promise<HeldCopy[]> {
  const report = member.standby.report.then(async () => {
    const copies = await listHeld(member);
    member.loop.command({ command: 'standbyHeld', copies }, () => undefined);
    return copies;
  });
  member.standby.report = report.catch(() => undefined);
  return report;
}
