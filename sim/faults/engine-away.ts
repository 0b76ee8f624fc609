/**
 * A container engine stops for a while, and its agent lives. With live-restore its containers run on;
 * otherwise they end, and DNS and other hosts must not wait for the engine.
 */
import { randomFraction } from '../../protocol/base/random.ts';
import { startEngine, stopEngine } from '../engine/engine.ts';
import { lasting } from './lasting.ts';

export const engineAway = lasting({
  what: 'engine-away',
  leastMs: 500,
  mostMs: 40000,
  draw: (_mesh, random) => ({ share: randomFraction(random) }),
  begin: ({ engine }, { share = 0 }) => stopEngine(engine, share < 0.5 ? 'live-restore' : 'stopped'),
  end: ({ engine }) => startEngine(engine),
});
