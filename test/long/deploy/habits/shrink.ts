/** Makes a failing sequence smaller, until it passes without any one of its parts. */
import type { Sequence } from './generate.ts';

const TRAITS = ['after', 'mount', 'volume', 'restart'] as const;
/** A sequence mostly waits, so several are tried side by side. */
const MAX_TOGETHER = 4;

function smallerThan({ services, steps }: Sequence): Sequence[] {
  const stepsWithout = (word: string): string[] => steps.filter((step) => !step.includes(word));
  const withoutService = services.map(({ name }, at) => ({
    services: services.toSpliced(at, 1),
    steps: stepsWithout(name),
  }));
  const withoutStep = steps.map((_, at) => ({ services, steps: steps.toSpliced(at, 1) }));
  const withoutTrait = services.flatMap((service, at) =>
    TRAITS.filter((trait) => service[trait]).map((trait) => ({
      services: services.with(at, { ...service, [trait]: undefined }),
      steps,
    })),
  );
  const all = [...withoutService, ...withoutStep.reverse(), ...withoutTrait];
  // The last step is the one that fails.
  return all.filter((one) => one.services.length > 0 && one.steps.at(-1) === steps.at(-1));
}

/** `sequence` must end with its failing step. */
export async function shrink(
  sequence: Sequence,
  fails: (smaller: Sequence) => Promise<boolean>,
): Promise<Sequence> {
  const candidates = smallerThan(sequence);
  while (candidates.length > 0) {
    const tried = candidates.splice(0, MAX_TOGETHER);
    const results = await Promise.all(tried.map(fails));
    const failing = tried[results.indexOf(true)];
    if (failing) return shrink(failing, fails);
  }
  return sequence;
}
