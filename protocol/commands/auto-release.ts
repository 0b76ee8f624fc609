/** Gives services a new image in the order of `depends_on`, with stamps that lose against every command of an operator (rule I2). */
import { dependenciesAmong, followersOf } from '../autoupdate/followers.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { HOST_PORTS_GROUP, TASK_GROUP } from '../records/generation.ts';
import { writingAsOf } from '../records/write.ts';
import { AUTO_GROUP, type AutoValue, ENDED_GROUP, MAX_TRIED } from '../services/auto-release.ts';
import { NEXT_GROUP } from '../services/next-release.ts';
import type { Service } from '../services/read.ts';
import { groupRow } from '../services/rows.ts';
import { beginCommand, specSizeFault, writeGroup } from '../services/write.ts';
import { digestOf } from '../shared/image-name.ts';
import type { State } from '../state.ts';
import type { Hlc } from '../time.ts';
import { forced } from './followers.ts';
import { withImage } from './pin.ts';
import { type PlatformFindings, processorFault, storePlatforms } from './platforms.ts';
import { releaseSizeFault, writeRelease } from './release.ts';

/** An image with tag and digest. No platforms: they are not known. */
interface NewImage {
  image: string;
  platforms: string[];
}

/** Scaling and labels do not count. Their later stamp would lift an update above a rollback that has not arrived here. */
const OF_CONTAINERS = [TASK_GROUP, HOST_PORTS_GROUP, NEXT_GROUP, AUTO_GROUP, ENDED_GROUP];

/** Returns the stamp of the last change of a service's containers, made or planned. */
export const lastStamp = ({ table }: State, { id }: Service): Hlc =>
  Math.max(...OF_CONTAINERS.map((group) => groupRow(table, id, group)?.row.hlc ?? 0));

const wantedOf = (held: Service, image: string) => ({
  held,
  spec: withImage({ ...held.spec, Name: held.ownName }, image),
  pin: null,
});

const findingsOf = ({ image, platforms }: NewImage): PlatformFindings => ({
  images: { [digestOf(image) ?? image]: platforms },
});

/** Returns why a deploy of this image would be refused, or null. */
export function whyUnfit(state: State, service: Service, found: NewImage): string | null {
  const wanted = wantedOf(service, found.image);
  return (
    processorFault(state, wanted, findingsOf(found)) ??
    specSizeFault(state, wanted.spec) ??
    releaseSizeFault(state, wanted)
  );
}

export function releaseImage(state: State, services: readonly Service[], found: NewImage): void {
  const { image } = found;
  beginCommand(state);
  for (const one of services) storePlatforms(state, one.id, wantedOf(one, image), findingsOf(found));
  const specs = new Map<Service, ServiceSpec>([
    ...services.map((one) => [one, wantedOf(one, image).spec] as const),
    ...followersOf(state, services).map((one) => [one, forced(one)] as const),
  ]);
  const stamps = new Map([...specs.keys()].map((one) => [one.name, lastStamp(state, one) + 1]));
  const stampOf = (name: string): Hlc => stamps.get(name) ?? 0;
  for (const [held, spec] of specs) {
    const awaits = dependenciesAmong(state, held, new Set(stamps.keys())).map(
      ({ service, condition, required }) => ({ service, condition, required, since: stampOf(service) }),
    );
    const own = services.includes(held) ? [digestOf(image) ?? ''] : [];
    const tried = [...own, ...(held.auto?.tried ?? [])].slice(0, MAX_TRIED);
    writingAsOf(state, stampOf(held.name), () => {
      writeGroup(state, held.id, AUTO_GROUP, {
        image,
        at: Math.floor(state.wall),
        tried,
      } satisfies AutoValue);
      writeRelease(state, held, spec, awaits);
    });
  }
}
