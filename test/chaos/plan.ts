// Chooses the steps of a round by the seed, or takes them from a list.
import { createHash } from 'node:crypto';
import { STACKS } from './history.ts';
import { type Choose, operatorOf } from './operator.ts';
import { runs, type Step, type Turn } from './step.ts';
import { hostNamed, type World } from './world.ts';

export interface Planned {
  /** `power-loss:h2` */
  name: string;
  target: string;
  step: Step;
  turn: Turn;
}

/**
 * Returns choices that depend only on the words, so that a step chooses the same when its list is played
 * again.
 */
export function chooserOf(...words: unknown[]): Choose {
  let count = 0;
  return (among) =>
    among[createHash('sha256').update(`${words} ${count++}`).digest().readUInt32BE() % among.length]!;
}

/** Reads `a+b:h2,c` as two rounds. Throws if a step or target is unknown. */
export function readRounds(text: string, steps: ReadonlyMap<string, Step>, hasSites: boolean): string[][] {
  const rounds = text.split(',').map((round) => round.split('+').map((name) => name.trim()));
  const TARGETS = { stack: [...STACKS], host: ['h1', 'h2', 'h3', 'h4', 'owner'], mesh: [] as string[] };
  for (const name of rounds.flat()) {
    const [kind = '', target] = name.split(':');
    const step = steps.get(kind);
    if (!step) throw new Error(`--steps: '${kind}' is no step: take one of ${[...steps.keys()].join(', ')}`);
    if (step.needsSites && !hasSites) throw new Error(`--steps: ${kind} needs two sites: add --sites`);
    if (target !== undefined && !(TARGETS[step.on] as string[]).includes(target))
      throw new Error(
        `--steps: ${kind} has no target '${target}': give ${TARGETS[step.on].join(', ') || 'none'}`,
      );
  }
  return rounds;
}

export interface Planner {
  world: World;
  steps: ReadonlyMap<string, Step>;
  seed: number;
}

/**
 * Without a target, a step on a stack takes production. `owner` is the host of its database, and the default
 * host.
 */
export function planned({ world, steps, seed }: Planner, round: number, name: string): Planned {
  const [kind = '', wanted] = name.split(':');
  const step = steps.get(kind)!;
  const primary = world.facts['home:production'] ?? 'h1';
  const named = wanted === 'owner' ? undefined : wanted;
  const target = named ?? { stack: 'production', host: primary, mesh: '' }[step.on];
  const pick = chooserOf(seed, round, kind, target);
  const turn: Turn = {
    ...world,
    ...operatorOf(world, pick),
    pick,
    host: step.on === 'host' ? hostNamed(world, target) : pick(world.bed.hosts()),
    stack: step.on === 'stack' ? target : pick(STACKS),
    fresh: `r${round}${target}`,
  };
  return { name: target === '' ? kind : `${kind}:${target}`, target, step, turn };
}

/** Lists what a step uses. Operators and the world share a target, which is where the faults lie. */
function usedBy({ step, name, target, turn }: Planned): string[] {
  const hosts = turn.bed.hosts().map((host) => host.name);
  const taken = (step.takes ?? []).flatMap((what) => ({ stacks: STACKS, hosts, network: ['network'] })[what]);
  const own = step.sharesHost ? [] : [target || name];
  const kinds = [name.split(':')[0]!, ...(step.notWith ? [step.notWith] : [])];
  return [...[...taken, ...own].map((what) => `${step.by} ${what}`), ...kinds];
}

/** Chooses one to three steps that fit together, among those that have run least. */
export function chooseRound(planner: Planner, round: number): Planned[] {
  const { world, steps, seed } = planner;
  const pick = chooserOf(seed, round);
  const targets = { stack: STACKS, host: world.bed.hosts().map(({ name }) => name), mesh: [undefined] };
  const possible = [...steps]
    .filter(([, { needsSites }]) => !needsSites || world.home !== undefined)
    .flatMap(([kind, { on }]) =>
      targets[on].map((target) => planned(planner, round, target ? `${kind}:${target}` : kind)),
    )
    .filter(({ step, turn }) => step.may?.(turn) ?? (step.on !== 'stack' || runs(turn, turn.stack)));
  const timesOf = ({ name, step }: Planned): number => {
    const { length } = world.history.steps.filter(
      (played) => played.name.split(':')[0] === name.split(':')[0],
    );
    return step.isUrgent || (step.needsSites && length === 0) ? -1 : length;
  };
  const chosen: Planned[] = [];
  for (let left = pick([1, 2, 2, 3, 3, 3]); left > 0; left--) {
    const used = new Set(chosen.flatMap(usedBy));
    const free = possible.filter((one) => !usedBy(one).some((what) => used.has(what)));
    const least = Math.min(...free.map(timesOf));
    // First the step and then its target, so that steps with many targets do not come more often.
    const kinds = [
      ...Map.groupBy(
        free.filter((one) => timesOf(one) === least),
        ({ step }) => step,
      ).values(),
    ];
    if (kinds.length > 0) chosen.push(pick(pick(kinds)));
  }
  return chosen;
}
