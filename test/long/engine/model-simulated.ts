import type { EngineOp } from '../../../protocol/base/engine.ts';
import { createRandom } from '../../../protocol/base/random.ts';
import {
  attach,
  createEngine,
  cure,
  detach,
  die,
  type EngineModel,
  hang,
  pause,
  perform,
  recover,
  rename,
  sicken,
  startByHand,
  startEngine,
  stopEngine,
  takeAway,
} from '../../../sim/engine/engine.ts';
import type { LostAnswer } from '../../../sim/engine/trouble.ts';
import { BEHAVIOURS, imageOf, modelOf } from './model-behaviours.ts';
import { type VirtualClock, virtualClock } from './model-clock.ts';
import type { Hands, Side } from './model-side.ts';
import { tracer } from './model-trace.ts';

/** The times of the real side, without the audit that lists containers by itself. */
const TIMING = {
  callMs: 5_000,
  slowCallMs: 10_000,
  pingEveryMs: 100,
  reconnectMs: 50,
  stopRetryMs: 50,
  auditMs: 1e9,
};

interface Machine {
  engine: EngineModel;
  clock: VirtualClock;
  /** containers of others; true: it runs */
  others: Map<string, boolean>;
}

/** The simulator's model, in virtual time that moves only while somebody waits. */
export function simulatedSide(seed: number): Side {
  const clock = virtualClock();
  const machine: Machine = { clock, engine: newEngine(clock, seed), others: new Map() };
  let lines: string[] = [];
  let trace = tracer();
  const begin = async (): Promise<void> => attach(machine.engine, (event) => void lines.push(trace(event)));

  return {
    hands: { ...peopleOf(machine), ...machineOf(machine), beginAgent: begin },
    perform: (op: EngineOp) => perform(machine.engine, op),
    async take(count, may, ms) {
      const isEnough = (): boolean => lines.filter((line) => !may.includes(line)).length >= count;
      clock.runUntil(clock.now() + ms, isEnough);
      return lines.splice(0);
    },
    now: clock.now,
    contents: async () => contents(machine),
    async begin() {
      machine.engine = newEngine(clock, seed);
      machine.others.clear();
      trace = tracer();
      lines = [];
      await begin();
    },
    close: async () => undefined,
  };
}

function newEngine(clock: VirtualClock, seed: number): EngineModel {
  const engine = createEngine({ ...clock, random: createRandom(seed), image: modelOf }, {}, TIMING);
  for (const name of Object.keys(BEHAVIOURS)) engine.images.add(imageOf(name));
  return engine;
}

function contents({ engine, others }: Machine): string[] {
  const ours = [...engine.containers.values()].map(({ seen, isPaused }) =>
    isPaused ? `${seen.name} paused` : `${seen.name} ${seen.state}`,
  );
  const theirs = [...others].map(([name, isRunning]) => `${name} ${isRunning ? 'running' : 'exited'}`);
  return [...ours, ...theirs].sort();
}

function peopleOf(machine: Machine) {
  return {
    kill: async (name) => die(machine.engine, name, 137),
    stop: async (name) => die(machine.engine, name, 137),
    start: async (name) => startByHand(machine.engine, name),
    remove: async (name) => takeAway(machine.engine, name),
    rename: async (name, to) => rename(machine.engine, name, to),
    pause: async (name) => pause(machine.engine, name, true),
    unpause: async (name) => pause(machine.engine, name, false),
    sicken: async (name) => sicken(machine.engine, name),
    cure: async (name) => cure(machine.engine, name),
    async removeImage(image) {
      machine.engine.images.delete(image);
    },
    async makeForeign(name, _, ports = []) {
      machine.others.set(name, true);
      machine.engine.foreign.set(name, ports);
    },
    async killForeign(name) {
      machine.others.set(name, false);
      machine.engine.foreign.set(name, []);
    },
  } satisfies Partial<Hands>;
}

function machineOf(machine: Machine) {
  const isMidst = { creating: isCreating, stopping: isStopping };
  return {
    hang: async () => hang(machine.engine),
    wake: async () => recover(machine.engine),
    stopEngine: async (why) => stopEngine(machine.engine, why),
    startEngine: async () => startEngine(machine.engine, `engine-${machine.clock.now()}`),
    async loseEvents(meanwhile) {
      machine.engine.trouble.losesEvents = true;
      await meanwhile();
      recover(machine.engine);
    },
    async failCalls(meanwhile) {
      const { engine, clock } = machine;
      engine.trouble.failing = 1;
      meanwhile();
      clock.runUntil(clock.now() + FAILING_MS, () => false);
      engine.trouble.failing = 0;
    },
    async loseAnswers(of: LostAnswer) {
      const { trouble } = machine.engine;
      trouble.timingOut = 1;
      trouble.lostAnswers = [of];
    },
    async keepAnswers() {
      machine.engine.trouble.timingOut = 0;
    },
    async endAgent(midst) {
      const { engine, clock } = machine;
      if (midst) clock.runUntil(clock.now() + 5_000, () => isMidst[midst](machine));
      detach(engine);
      engine.trouble.timingOut = 0;
    },
  } satisfies Partial<Hands>;
}

/** Longer than one call, and shorter than the pause before the next attempt. */
const FAILING_MS = 40;
const isCreating = ({ engine }: Machine): boolean =>
  [...engine.containers.values()].some(({ seen }) => seen.state === 'created');
const isStopping = ({ engine }: Machine): boolean => [...engine.busy.values()].includes('stopping');
