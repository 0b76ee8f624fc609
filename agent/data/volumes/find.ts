/**
 * Searches all hosts for the volumes that a command needs, before shoal creates empty volumes of these names
 * (rule D3).
 */

import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { bindMountPlansOf } from '../../../protocol/model/volumes/folders.ts';
import { formerFoldersOf } from '../../../protocol/model/volumes/removed-folders.ts';
import {
  externalVolumesToFind,
  specsChangedBy,
  type VolumeFindings,
  volumesOfDeploy,
  volumesToFind,
} from '../../../protocol/model/volumes/search.ts';
import { answeredOnly, hostsNotLeft } from '../../between/calls/ask-hosts.ts';
import { bindMountsCall } from './call-folders.ts';
import { askVolumes, type VolumeContext } from './call-volumes.ts';
import { volumeWritersCall } from './call-writers.ts';

/** Timeout for a host's answer. A deploy names the hosts that timed out. */
const SEARCH_MS = 2_000;

export async function gatherVolumeFindings(member: VolumeContext, wanted: Command): Promise<VolumeFindings> {
  const [findings, { writers }, folders, vacated] = await Promise.all([
    findCopies(member, wanted),
    findVolumeWriters(
      member,
      member.loop.read((state) => volumesOfDeploy(state, wanted)),
    ),
    findFolders(member, wanted),
    findVacatedFolders(member, wanted),
  ]);
  return { ...findings, writers, ...folders, vacated };
}

/** A checkout that was moved or deleted has no data that a deploy could leave behind (rule D20). */
async function findVacatedFolders(member: VolumeContext, wanted: Command): Promise<string[]> {
  if (wanted.command !== 'deploy' || !wanted.checkout) return [];
  const { stack, checkout } = wanted;
  const former = member.loop.read((state) =>
    specsChangedBy(state, wanted).flatMap((spec) => formerFoldersOf(state, spec, stack, checkout)),
  );
  const vacated = former.map(async ({ old, home }) => {
    const [asked] = answeredOnly(await askVolumes(member, [home], SEARCH_MS, [old]));
    return asked?.answer.every(({ isEmpty }) => isEmpty) ? [old] : [];
  });
  return (await Promise.all(vacated)).flat();
}

async function findFolders(
  member: VolumeContext,
  wanted: Command,
): Promise<Pick<VolumeFindings, 'folders' | 'unjudged'>> {
  const { paths, services, hosts } = member.loop.read((state) => {
    const specs = wanted.command === 'deploy' ? specsChangedBy(state, wanted) : [];
    return {
      paths: [...new Set(specs.flatMap(bindMountPlansOf).map(({ path }) => path))],
      services: specs.flatMap(({ Name }) => serviceNamed(state, Name)?.id ?? []),
      hosts: [...liveHosts(state)],
    };
  });
  if (paths.length === 0) return {};
  const asked = await bindMountsCall.ask(member, hosts, SEARCH_MS, { paths, services });
  return {
    folders: answeredOnly(asked).map(({ host, answer }) => ({ ...answer, host })),
    unjudged: asked.flatMap((one) => ('reason' in one ? one.host : [])),
  };
}

/** A host that does not answer is left out: its engine is asked again before each start. */
export async function findVolumeWriters(
  member: VolumeContext,
  names: string[],
): Promise<{ writers: NonNullable<VolumeFindings['writers']>; silent: string[] }> {
  if (names.length === 0) return { writers: [], silent: [] };
  const asked = await volumeWritersCall.ask(
    member,
    [...member.loop.read(liveHosts)],
    SEARCH_MS,
    { names },
    { isOptional: true },
  );
  return {
    writers: answeredOnly(asked).flatMap(({ host, answer }) => answer.map((writer) => ({ ...writer, host }))),
    silent: asked.flatMap((one) => ('reason' in one ? one.host : [])),
  };
}

async function findCopies(member: VolumeContext, wanted: Command): Promise<VolumeFindings> {
  const names = member.loop.read((state) => volumesToFind(state, wanted));
  const external = member.loop.read((state) => externalVolumesToFind(state, wanted));
  const all = [...new Set([...names, ...external])];
  if (all.length === 0) return { found: {}, silent: [] };
  const keys = keysOf(wanted, names);
  const asked = await askVolumes(member, hostsNotLeft(member), SEARCH_MS, all, { keys });
  const copies = answeredOnly(asked).flatMap(({ host, answer }) => answer.map((one) => ({ ...one, host })));
  const hostsOf = (some: typeof copies): Record<string, string[]> =>
    Object.fromEntries(
      names.map((name) => [name, some.filter((copy) => copy.name === name).map(({ host }) => host)]),
    );
  const without = (name: string): string[] =>
    answeredOnly(asked).flatMap(({ host, answer }) =>
      answer.some((copy) => copy.name === name) ? [] : host,
    );
  return {
    found: hostsOf(copies),
    lacking: Object.fromEntries(external.map((name) => [name, without(name)])),
    empty: hostsOf(copies.filter(({ isEmpty }) => isEmpty)),
    absent: external.filter((name) => copies.every((copy) => copy.name !== name)),
    ofCompose: copies
      .filter(({ name, isEmpty }) => !all.includes(name) && !isEmpty)
      .map(({ name, host }) => ({ name, host })),
    silent: asked.flatMap((one) => ('reason' in one ? one.host : [])),
  };
}

/** Returns the keys that volumes have in their compose file: their names without the stack's. */
function keysOf(wanted: Command, names: readonly string[]): string[] {
  if (wanted.command !== 'deploy') return [];
  const stack = wanted.stack ?? wanted.services[0]?.Labels?.[STACK_LABEL];
  return names.flatMap((name) => (stack && name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : []));
}
