/**
 * Finds the platforms of a command's images: at their registries, or on the hosts if no registry has them
 * (rule N23).
 */

import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import {
  digestOf,
  familiarImageName,
  imageNameFault,
  withoutDigest,
} from '../../../protocol/base/formats/image-name.ts';
import { platformOf, runsNatively } from '../../../protocol/base/formats/platform.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Command } from '../../../protocol/base/input.ts';
import type { State } from '../../../protocol/base/state.ts';
import { hostState } from '../../../protocol/membership/verdict/view.ts';
import { checkSpec } from '../../../protocol/model/services/check.ts';
import { hostAttributes } from '../../../protocol/model/services/constraints/describe.ts';
import { findService, isFailure, serviceNamed } from '../../../protocol/model/services/find.ts';
import { hasBuiltImage } from '../../../protocol/model/services/options/built.ts';
import { storedPlatforms } from '../../../protocol/model/services/platforms.ts';
import type { PlatformFindings } from '../../../protocol/views/queries/platforms.ts';
import { emulatedPlatformOf, listedPlatforms } from '../../../protocol/views/queries/platforms.ts';
import type { TagLookups } from '../../../protocol/views/queries/tags.ts';
import { settledWithin } from '../../base/waiting.ts';
import { type AskContext, type HostAnswer, hostsNotLeft } from '../../between/calls/ask-hosts.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { platformsCall } from '../images/call-platforms.ts';
import type { ImageManager } from '../images/open.ts';
import type { HostPlatforms } from '../images/platforms.ts';

export interface PlatformsContext extends AskContext {
  engine: Pick<Engine, 'readTag'>;
  images: Pick<ImageManager, 'platforms'>;
}

/** Without an answer the command goes on, and the image rules out no host. */
const HOSTS_MS = 2_000;
const REGISTRY_MS = 5_000;

interface Named {
  image: string;
  /** the only place that knows the image's platforms */
  source: 'registry' | 'this host' | 'all hosts';
}

/** `tags`: the findings for the same command. */
export async function findImagePlatforms(
  member: PlatformsContext,
  wanted: Command,
  tags: TagLookups,
): Promise<PlatformFindings> {
  const { named, specs } = member.loop.read((state) => imagesIn(state, wanted));
  const known = member.loop.read(knownDigests);
  const open = named.filter(
    ({ image }) => !('digest' in (tags[image] ?? {})) && !known.has(digestOf(image) ?? ''),
  );
  const from = (source: Named['source']): string[] => [
    ...new Set(open.filter((one) => one.source === source).map(({ image }) => image)),
  ];
  const [pinned, built, loaded, emulated] = await Promise.all([
    Promise.all(from('registry').map((image) => readPinned(member, image))),
    member.images.platforms(from('this host')).catch(() => null),
    loadedPlatforms(member, from('all hosts'), tags),
    findEmulatedPlatforms(member, specs),
  ]);
  const ofRegistries = [...Object.values(tags), ...pinned].flatMap((found) =>
    found && 'digest' in found && found.platforms ? [[found.digest, found.platforms]] : [],
  );
  // A service that has the digest already keeps what it has stored.
  const ofOthers = named.flatMap(({ image }) => {
    const platforms = known.get(digestOf(image) ?? '') ?? [];
    return platforms.length > 0 ? [[digestOf(image), platforms]] : [];
  });
  const ofBuilds = built?.copies.map(({ image, platform }) => [image, [platform]]) ?? [];
  const ofLoaded = loaded.map(({ image, platforms }) => [image, platforms]);
  const scarce = loaded.filter(({ lacking }) => lacking.length > 0);
  return {
    images: Object.fromEntries([...ofOthers, ...ofRegistries, ...ofBuilds, ...ofLoaded]),
    ...(scarce.length > 0 && { lacking: Object.fromEntries(scarce.map((one) => [one.image, one.lacking])) }),
    ...emulated,
  };
}

/**
 * The digests that services run, with their stored platforms. Docker Hub would count a second lookup as a
 * pull.
 */
const knownDigests = ({ services, table }: State): Map<string, string[]> =>
  new Map(
    [...services.values()].flatMap(({ id, spec }): [string, string[]][] => {
      const { Image } = spec.TaskTemplate.ContainerSpec;
      const digest = digestOf(Image);
      const stored = storedPlatforms(table, id).find(({ image }) => image === Image);
      return digest === null ? [] : [[digest, stored?.platforms ?? []]];
    }),
  );

function imagesIn(state: State, wanted: Command): { named: Named[]; specs: ServiceSpec[] } {
  if (wanted.command === 'update' && wanted.change.image !== undefined) {
    const held = findService(state, wanted.service);
    return { named: isFailure(held) ? [] : namedBy(wanted.change.image, held.spec, false), specs: [] };
  }
  if (wanted.command !== 'deploy') return { named: [], specs: [] };
  const specs = wanted.services.map(checkSpec).flatMap((checked) => ('spec' in checked ? checked.spec : []));
  const named = specs.flatMap((spec) => {
    const { Image } = spec.TaskTemplate.ContainerSpec;
    const held = serviceNamed(state, spec.Name)?.spec;
    // Docker's clients send the whole specification to scale a service.
    const isScaled = wanted.edit && held?.TaskTemplate.ContainerSpec.Image === Image;
    const isToldOrOld = digestOf(Image) !== null && (wanted.exact || listedPlatforms(spec).length > 0);
    return isScaled || isToldOrOld ? [] : namedBy(Image, held, hasBuiltImage(spec));
  });
  return { named, specs };
}

function namedBy(image: string, held: ServiceSpec | undefined, isOwn: boolean): Named[] {
  if (imageNameFault(image) !== null) return [];
  if (isOwn) return [{ image, source: 'this host' }];
  const present = held?.TaskTemplate.ContainerSpec.Image ?? '';
  if (digestOf(image) !== null) return present === image ? [] : [{ image, source: 'registry' }];
  const keepsDigest =
    digestOf(present) !== null && familiarImageName(withoutDigest(present)) === familiarImageName(image);
  return keepsDigest ? [] : [{ image, source: 'all hosts' }];
}

async function readPinned({ engine }: PlatformsContext, image: string) {
  const finding = engine.readTag({ image });
  return (await settledWithin(finding, REGISTRY_MS)) ? finding : null;
}

/** Hosts that are not alive count as silent at once. */
async function askAll(member: PlatformsContext, images: string[]): Promise<HostAnswer<HostPlatforms>[]> {
  const { alive = [], away = [] } = member.loop.read((state) =>
    Object.groupBy(hostsNotLeft(member), (host) => (hostState(state, host) === 'alive' ? 'alive' : 'away')),
  );
  const asked = await platformsCall.ask(member, alive, HOSTS_MS, { images }, { isOptional: true });
  return [...asked, ...away.map((host) => ({ host, reason: 'it is unreachable' }))];
}

/**
 * Hosts may have different images under one name, so all copies count. A silent host may have one for its own
 * processor.
 */
async function loadedPlatforms(
  member: PlatformsContext,
  images: string[],
  tags: TagLookups,
): Promise<{ image: string; platforms: string[]; lacking: HostId[] }[]> {
  if (images.length === 0) return [];
  const answers = await askAll(member, images);
  const asked = member.loop.read((state) =>
    answers.map((one) => ({ ...one, machine: hostAttributes(state, one.host) })),
  );
  const silent = asked.filter((one) => 'reason' in one).map(({ machine }) => platformOf(machine));
  return images.map((image) => {
    const copies = asked.flatMap(({ machine, ...one }) =>
      'answer' in one
        ? one.answer.copies.filter((copy) => copy.image === image).map((copy) => ({ ...copy, machine }))
        : [],
    );
    const finding = tags[image];
    const isLocal = finding && 'isLocal' in finding && finding.isLocal;
    const isPulled =
      !isLocal && copies.some((copy) => copy.hasDigest && runsNatively(copy.platform, copy.machine));
    if (copies.length === 0 || isPulled) return { image, platforms: [], lacking: [] };
    const platforms = [...new Set([...copies.map(({ platform }) => platform), ...silent])].sort();
    const lacking = asked
      .filter((one) => 'answer' in one && !one.answer.copies.some((copy) => copy.image === image))
      .map(({ host }) => host);
    return { image, platforms, lacking };
  });
}

/** Asks the hosts only if a service names a `platform` that none of its hosts has. */
export async function findEmulatedPlatforms(
  member: PlatformsContext,
  specs: readonly ServiceSpec[],
): Promise<Pick<PlatformFindings, 'emulated'>> {
  if (!member.loop.read((state) => specs.some((spec) => emulatedPlatformOf(state, spec)))) return {};
  const asked = await askAll(member, []);
  const answers = asked.flatMap((one) => ('answer' in one ? one.answer : []));
  return answers.length === asked.length ? { emulated: answers.flatMap(({ emulated }) => emulated) } : {};
}
