/**
 * Searches all hosts for the volumes that a command needs, before shoal creates empty volumes of these names (rule
 * D3).
 */
import type { Command } from '../../protocol/input.ts';
import { type VolumeFindings, volumesToFind } from '../../protocol/volumes/search.ts';
import { remoteVolumes } from '../calls/volumes.ts';
import type { Member } from '../member.ts';
import { askHosts, presentHosts } from './ask-hosts.ts';

/** Timeout for a host's answer. A deploy names the hosts that timed out. */
const SEARCH_MS = 2_000;

export async function findVolumes(member: Member, wanted: Command): Promise<VolumeFindings> {
  const names = member.loop.read((state) => volumesToFind(state, wanted));
  if (names.length === 0) return { found: {}, silent: [] };
  const asked = await askHosts(member, presentHosts(member), SEARCH_MS, {
    here: () => member.engine.volumes(names, false),
    there: (stream, peer) => remoteVolumes(stream, peer, names, false),
  });
  const holdersOf = (name: string): string[] =>
    asked.flatMap((one) =>
      'answer' in one && one.answer.some((volume) => volume.name === name) ? one.host : [],
    );
  return {
    found: Object.fromEntries(names.map((name) => [name, holdersOf(name)])),
    silent: asked.flatMap((one) => ('reason' in one ? one.host : [])),
  };
}
