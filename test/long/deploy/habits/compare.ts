/** Compares what a user sees of one script with Compose and with shoal. */
import { DIFFERENCES, type Difference, type Seen } from './differences.ts';
import { factOf, type Step } from './steps.ts';

export interface Comparison {
  /** the stated differences that have occurred */
  stated: Set<Difference>;
  /** what no stated difference allows, in the first step that has any */
  faults: Seen[];
  /** the number of steps that were compared */
  compared: number;
}

function seenAt(at: number, byCompose: Step[], byShoal: Step[]): Seen[] {
  const step = byCompose[at]!;
  const facts = [...step.facts, ...(byShoal[at]?.facts ?? [])];
  const distinct = new Map(facts.map((one) => [`${one.service} ${one.fact}`, one]));
  const all = [...distinct.values()].map(({ service, fact }) => ({
    command: step.command,
    service,
    definition: step.services[service] ?? {},
    fact,
    compose: factOf(step, fact, service),
    shoal: factOf(byShoal[at], fact, service),
    step: byShoal[at] ?? { ...step, facts: [] },
    earlier: byShoal.slice(0, at),
  }));
  return all.filter(({ compose, shoal }) => compose !== shoal);
}

/**
 * After a lasting difference, a fixed script brings both projects into the same state again, but a generated
 * one cannot.
 */
export function compare(byCompose: Step[], byShoal: Step[], kind: 'fixed' | 'generated'): Comparison {
  const result: Comparison = { stated: new Set(), faults: [], compared: 0 };
  for (const at of byCompose.keys()) {
    result.compared++;
    for (const seen of seenAt(at, byCompose, byShoal)) {
      const difference = DIFFERENCES.find(({ allows }) => allows(seen));
      if (difference) result.stated.add(difference);
      else result.faults.push(seen);
    }
    const hasParted = kind === 'generated' && [...result.stated].some(({ isLasting }) => isLasting);
    if (hasParted || result.faults.length > 0) break;
  }
  return result;
}

export const faultText = ({ earlier, command, service, fact, compose, shoal }: Seen): string =>
  `step ${earlier.length + 1}, ${command}: ${service || 'the command'} has ${fact} "${compose}" with Compose and "${shoal}" with shoal`;
