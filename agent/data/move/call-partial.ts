/** The call `partialMoves`: lists the interrupted moves that a host knows of, or drops one. */
import type { VolumeInfo } from '../../../protocol/base/contract/volume-info.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { integer, list, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { type AskContext, answeredOnly, type HostAnswer } from '../../between/calls/ask-hosts.ts';
import { queryCall } from '../../between/calls/question.ts';
import { volumeNameShape } from '../volumes/call-volumes.ts';
import type { PartialMove, PartialMoveStore } from './partial-moves.ts';

const LOOK_MS = 2_000;
/** Many files take long to delete. */
const DROP_MS = 30_000;

const move = { volume: volumeNameShape, host: text(300) };
const request = object({ drop: optional(object(move)) });

export const partialMovesCall = queryCall({
  call: 'partialMoves',
  wanted: request,
  key: 'moves',
  answer: list(object({ ...move, untilMs: integer() }), 10_000),
  async here({ partialMoves }: { partialMoves: PartialMoveStore }, { drop }) {
    if (drop) await partialMoves.drop(drop.volume, drop.host);
    return partialMoves.list();
  },
});

export type PartialMovesContext = AskContext & { partialMoves: PartialMoveStore };

const ask = (member: PartialMovesContext, hosts: Iterable<HostId>, drop?: { volume: string; host: HostId }) =>
  partialMovesCall.ask(member, [...new Set(hosts)], drop ? DROP_MS : LOOK_MS, { drop });

const holdersOf = (volumes: readonly VolumeInfo[]): HostId[] =>
  volumes.flatMap(({ copies }) => copies.map(({ hostId }) => hostId));

/**
 * A target's own answer overrides what sources say about it: it may have got the whole volume since, or from
 * another source.
 */
export function mergePartialMoves(asked: readonly HostAnswer<PartialMove[]>[]): PartialMove[] {
  const answers = answeredOnly(asked);
  return answers.flatMap(({ host: teller, answer: moves }) =>
    moves.filter(({ host }) => host === teller || !answers.some((one) => one.host === host)),
  );
}

/** Adds to each volume the interrupted moves that the hosts with its copies know of. */
export async function withPartialMoves(
  member: PartialMovesContext,
  volumes: VolumeInfo[],
): Promise<VolumeInfo[]> {
  const moves = mergePartialMoves(await ask(member, holdersOf(volumes)));
  return volumes.map((volume) => {
    const byHost = new Map(moves.flatMap((one) => (one.volume === volume.name ? [[one.host, one]] : [])));
    const partialMoves = [...byHost.values()].map(({ host, untilMs }) => ({
      host: member.loop.read((state) => hostName(state, host)),
      hostId: host,
      until: new Date(untilMs).toISOString(),
    }));
    return partialMoves.length === 0 ? volume : { ...volume, partialMoves };
  });
}

/**
 * Has the target delete what has arrived, and then has `sources` forget the move. Returns the reason if the
 * target did not delete it.
 */
export async function dropPartialMove(
  member: PartialMovesContext,
  drop: { volume: string; host: HostId },
  sources: readonly HostId[],
): Promise<string | null> {
  const [asked] = await ask(member, [drop.host], drop);
  if (asked && 'reason' in asked) return asked.reason;
  await ask(member, sources, drop);
  return null;
}
