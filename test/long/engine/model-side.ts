import type { EngineOp } from '../../../protocol/base/engine.ts';
import type { Outage } from '../../../sim/engine/engine.ts';
import type { LostAnswer } from '../../../sim/engine/trouble.ts';

/** Things that people, chance and the machine do without the agent. Names are those of containers. */
export interface Hands {
  kill(name: string): Promise<void>;
  /** `docker stop` without a grace */
  stop(name: string): Promise<void>;
  /** `docker start` of an ended container */
  start(name: string): Promise<void>;
  /** `docker rm -f` */
  remove(name: string): Promise<void>;
  rename(name: string, to: string): Promise<void>;
  pause(name: string): Promise<void>;
  unpause(name: string): Promise<void>;
  /** lets its health check fail from now on, or succeed again */
  sicken(name: string): Promise<void>;
  cure(name: string): Promise<void>;
  /** makes a running container of somebody else that has these TCP ports of the host */
  makeForeign(name: string, kind: ForeignKind, ports?: number[]): Promise<void>;
  killForeign(name: string): Promise<void>;
  /** `docker rmi -f` */
  removeImage(image: string): Promise<void>;
  /** breaks the event stream, and loses the events of what happens `meanwhile` */
  loseEvents(meanwhile: () => Promise<void>): Promise<void>;
  /** answers nothing until `wake` */
  hang(): Promise<void>;
  wake(): Promise<void>;
  /** stops dockerd or the whole machine */
  stopEngine(why: Outage): Promise<void>;
  /** starts it again after the same outage */
  startEngine(why: Outage): Promise<void>;
  /** answers calls with 500 from `meanwhile` on, until one was answered so */
  failCalls(meanwhile: () => void): Promise<void>;
  /** loses these answers until `keepAnswers` */
  loseAnswers(of: LostAnswer): Promise<void>;
  keepAnswers(): Promise<void>;
  /** ends the agent, during a start or a stop if requested */
  endAgent(midst?: 'creating' | 'stopping'): Promise<void>;
  beginAgent(): Promise<void>;
}

/** Why a container is not ours: no labels of shoal, another host's, or another mesh's. */
export type ForeignKind = 'no labels' | 'other host' | 'other mesh';

/** An engine with an agent's driver: the real ones, or the simulator's model of both. */
export interface Side {
  hands: Hands;
  perform(op: EngineOp): void;
  /** waits for `count` events besides those in `may`, at most `ms`, and returns all events as lines */
  take(count: number, may: string[], ms: number): Promise<string[]>;
  /** time of this side in ms; only differences have a meaning */
  now(): number;
  /** all containers of the engine, including those of others: `NAME STATE`, in order */
  contents(): Promise<string[]>;
  /**
   * removes everything from earlier chapters and attaches a new agent, whose first events are still to be
   * taken
   */
  begin(): Promise<void>;
  close(): Promise<void>;
}
