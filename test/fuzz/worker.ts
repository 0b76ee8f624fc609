/**
 * Plays the rounds in a thread of their own, so that `main.ts` can end one that hangs or fills the memory.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { inputsOf, loadSurface, placeOf, play, shrink } from './run.ts';
import { readSaved } from './saved.ts';

export type Job = { surface: string; seed: number; count: number; replay: string | undefined };

export type News =
  | { kind: 'begins'; inputs: Uint8Array[] }
  | { kind: 'played'; given: number; taken: number }
  | { kind: 'fault'; inputs: Uint8Array[]; fault: string };

const { surface: name, seed, count, replay }: Job = workerData;
const tell = (news: News): void => parentPort?.postMessage(news);
const surface = await loadSurface(name);
const places = new Set<string>();

async function playRound(inputs: Uint8Array[]): Promise<number> {
  // A copy has a buffer of its own. Otherwise each small input would take Node's whole pool along.
  tell({ kind: 'begins', inputs: inputs.map((input) => new Uint8Array(input)) });
  const { given, taken, fault } = await play(surface, inputs);
  tell({ kind: 'played', given, taken });
  if (fault !== null && !places.has(placeOf(fault))) {
    places.add(placeOf(fault));
    tell({ kind: 'fault', inputs: await shrink(surface, inputs.slice(0, given), fault), fault });
  }
  return given;
}

if (replay) await playRound(readSaved(replay).inputs);
else
  for (let number = 0, given = 0; given < count; number++)
    given += await playRound(inputsOf(surface, seed, number, count - given));
