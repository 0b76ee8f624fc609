/**
 * Asks the core what the loss or the drain of hosts would do. The hosts first tell which images and standby
 * copies they have.
 */
import { setImmediate } from 'node:timers/promises';
import pLimit from 'p-limit';
import type { WhatIfReport } from '../../../protocol/base/contract/whatif.ts';
import { simulateScenarios } from '../../../protocol/control/whatif/answer.ts';
import { possiblyLocalImages, type ReportedImageCopies } from '../../../protocol/control/whatif/images.ts';
import type { PausableComputation } from '../../../protocol/control/whatif/place.ts';
import type { WhatIfScenario } from '../../../protocol/control/whatif/scenario.ts';
import { hostName, liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { MAX_IMAGES_PER_CALL, platformsCall } from '../../features/images/call-platforms.ts';
import type { ImageManager } from '../../features/images/open.ts';
import { isFromRegistry } from '../../features/images/platforms.ts';
import { askStandbyTimes } from './ask.ts';
import type { StandbyContext } from './open.ts';

const HOSTS_MS = 4_000;
/** The computation lets the agent do its other work after this time. */
const SLICE_MS = 5;

/** Computations run one after the other, so that many clients cannot stall the agent together. */
const inTurn = pLimit(1);

export type WhatIfContext = StandbyContext & { images: Pick<ImageManager, 'platforms'> };

/**
 * `isForAlert`: if a host does not list its images, all images count as available, since an alert cannot
 * carry a note about that gap.
 */
export async function askWhatIf(
  member: WhatIfContext,
  questions: readonly WhatIfScenario[],
  { isForAlert = false } = {},
): Promise<WhatIfReport> {
  const [{ copies, notes }, times] = await Promise.all([findCopies(member), askStandbyTimes(member)]);
  const known: ReportedImageCopies = isForAlert && notes.length > 0 ? new Map() : copies;
  const answer = await inTurn(() =>
    runInTimeSlices(member.loop.read((state) => simulateScenarios(state, questions, known, times))),
  );
  return { ...answer, notes: [...answer.notes, ...notes] };
}

export async function runInTimeSlices<T>(steps: PausableComputation<T>): Promise<T> {
  for (;;) {
    await setImmediate();
    const until = performance.now() + SLICE_MS;
    do {
      const step = steps.next();
      if (step.done) return step.value;
    } while (performance.now() < until);
  }
}

/** A host that does not answer counts as having none of the images. */
async function findCopies(member: WhatIfContext): Promise<{ copies: ReportedImageCopies; notes: string[] }> {
  const images = member.loop.read(possiblyLocalImages);
  const copies = new Map(images.map((image) => [image, [] as { host: string; hasDigest: boolean }[]]));
  const silent = new Set<string>();
  for (let at = 0; at < images.length; at += MAX_IMAGES_PER_CALL) {
    const some = images.slice(at, at + MAX_IMAGES_PER_CALL);
    const asked = await platformsCall.ask(member, [...member.loop.read(liveHosts)], HOSTS_MS, {
      images: some,
    });
    for (const { host, ...one } of asked) {
      if ('reason' in one) silent.add(member.loop.read((state) => hostName(state, host)));
      else
        for (const copy of one.answer.copies)
          copies.get(copy.image)?.push({ host, hasDigest: isFromRegistry(copy) });
    }
  }
  const names = [...silent].sort().join(', ');
  return {
    copies,
    notes: names
      ? [
          `the images on ${names} could not be listed, so the prediction may be wrong for images that are not in a registry`,
        ]
      : [],
  };
}
