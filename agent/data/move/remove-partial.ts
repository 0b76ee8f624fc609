/** The part of `volume rm` that deletes what interrupted moves have left on their targets. */
import type { VolumeInfo } from '../../../protocol/base/contract/volume-info.ts';
import { ApiError } from '../../base/api-error.ts';
import type { RouteRequest } from '../../between/operations/own-routes.ts';
import { dropPartialMove, type PartialMovesContext, withPartialMoves } from './call-partial.ts';

type PartialMove = NonNullable<VolumeInfo['partialMoves']>[number];

async function movesOf(member: PartialMovesContext, volume: VolumeInfo): Promise<PartialMove[]> {
  const [found] = await withPartialMoves(member, [volume]);
  return found?.partialMoves ?? [];
}

/** Returns a note if the files stay. */
async function drop(
  member: PartialMovesContext,
  { name, copies }: VolumeInfo,
  move: PartialMove,
): Promise<string[]> {
  const holders = copies.map(({ hostId }) => hostId);
  const why = await dropPartialMove(member, { volume: name, host: move.hostId }, holders);
  return why === null
    ? []
    : [`${move.host} keeps the data of an unfinished move of ${name} until ${move.until}: ${why}`];
}

/**
 * Deletes the interrupted move to the host that the request names; null if there is none. A complete copy on
 * the same host is spared, since the error of an interrupted move recommends this command.
 */
export async function removeNamedPartialMove(
  member: PartialMovesContext,
  request: RouteRequest,
  volume: VolumeInfo,
) {
  const named = request.query.get('host');
  if (named === null) return null;
  const move = (await movesOf(member, volume)).find(({ host, hostId }) => [host, hostId].includes(named));
  if (!move) return null;
  const [kept] = await drop(member, volume, move);
  if (kept !== undefined) throw new ApiError('UNREACHABLE', kept);
  const notes = volume.copies
    .filter(({ hostId }) => hostId === move.hostId)
    .map(
      ({ host }) =>
        `only the data of the unfinished move was deleted: repeat the command to delete the complete copy on ${host}`,
    );
  return { removed: volume.name, hosts: [move.host], notes };
}

/**
 * Deletes all interrupted moves of a volume, unless the request names a host. Returns notes on those that
 * stay.
 */
export async function removeAllPartialMoves(
  member: PartialMovesContext,
  request: RouteRequest,
  volume: VolumeInfo,
): Promise<string[]> {
  const moves = request.query.has('host') ? [] : await movesOf(member, volume);
  return (await Promise.all(moves.map((move) => drop(member, volume, move)))).flat();
}
