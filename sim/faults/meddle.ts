/** Somebody pauses a container for a while, renames it, or starts one that has ended. */
import { randomFraction } from '../../protocol/base/random.ts';
import { type EngineModel, pause, rename, startByHand } from '../engine/engine.ts';
import { hostNamed } from '../mesh/mesh.ts';
import { type Action, type Args, pick } from '../run/event.ts';
import { wait } from './draws.ts';

const ENDS: Record<string, string> = { paused: 'goes on' };

export const meddle: Action = {
  draw: (mesh, random) => {
    const text = pick(random, ['paused', 'renamed', 'started']);
    const args = { host: pick(random, mesh.hosts).name, share: randomFraction(random), text };
    const end = ENDS[text];
    const first = { afterMs: 0, what: 'meddle', args };
    if (!end) return [first];
    return [first, { afterMs: wait(random, 500, 60_000), what: 'meddle', args: { ...args, text: end } }];
  },
  act: (mesh, args) => {
    const engine = hostNamed(mesh, args.host ?? '')?.engine;
    return `${args.host} ${args.text} ${engine ? (meddleWith(engine, args) ?? 'no container') : 'no container'}`;
  },
};

function meddleWith(engine: EngineModel, { share = 0, text = '' }: Args): string | undefined {
  const states = { paused: 'running', renamed: 'running', started: 'exited' };
  if (text === 'goes on') return goOn(engine);
  const wanted = Object.entries(states).find(([what]) => what === text)?.[1];
  const fit = [...engine.containers.values()].filter(({ seen }) => seen.state === wanted);
  const name = fit[Math.floor(share * fit.length)]?.seen.name;
  if (name === undefined) return undefined;
  if (text === 'paused') pause(engine, name, true);
  if (text === 'renamed') rename(engine, name, `${name}.old`);
  if (text === 'started') startByHand(engine, name);
  return name;
}

/** Resumes all paused containers. */
function goOn(engine: EngineModel): string {
  const paused = [...engine.containers.values()].filter(({ isPaused }) => isPaused);
  for (const { seen } of paused) pause(engine, seen.name, false);
  return paused.map(({ seen }) => seen.name).join(' ');
}
