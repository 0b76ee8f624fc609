/**
 * Searches all hosts for the volumes that a command needs, before shoal creates empty volumes of these names (rule
 * D3).
 */
import type { Command } from '../../protocol/input.ts';
import { liveHosts } from '../../protocol/membership/view.ts';
import { type VolumeFindings, volumesDeployed, volumesToFind } from '../../protocol/volumes/search.ts';
import { remoteVolumes } from '../calls/volumes.ts';
import { remoteWriters } from '../calls/writers.ts';
import type { Member } from '../member.ts';
import { askHosts, presentHosts } from './ask-hosts.ts';

/** Timeout for a host's answer. A deploy names the hosts that timed out. */
const SEARCH_MS = 2_000;

export async function findVolumes(member: Member, wanted: Command): Promise<VolumeFindings> {
  const [findings, writers] = await Promise.all([findCopies(member, wanted), findWriters(member, wanted)]);
  return { ...findings, writers };
}

/** A host that does not answer is left out: its engine is asked again before each start. */
async function findWriters(member: Member, wanted: Command): Promise<NonNullable<VolumeFindings['writers']>> {
  const names = member.loop.read((state) => volumesDeployed(state, wanted));
  if (names.length === 0) return [];
  const asked = await askHosts(
    member,
    member.loop.read((state) => [...liveHosts(state)]),
    SEARCH_MS,
    {
      here: async () => (await member.engine.writers?.(names)) ?? [],
      there: (stream, peer) => remoteWriters(stream, peer, names),
    },
  );
  return asked.flatMap((one) =>
    'answer' in one ? one.answer.map((writer) => ({ ...writer, host: one.host })) : [],
  );
}

async function findCopies(member: Member, wanted: Command): Promise<VolumeFindings> {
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
