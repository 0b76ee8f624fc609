import { OUTPUT_ALONE } from '../engine/copy.ts';
import type { Engine, ExecOutput, ExecSession } from '../engine/engine.ts';
import { type Commands, holdByCommands } from './commands.ts';
import { expectVolume, packVolume } from './pack.ts';

/**
 * Streams the files of a volume in the format of `writeVolume`. Tasks that write to the volume are paused
 * meanwhile, unless `commands` are given instead.
 */
export async function readVolume(
  engine: Engine,
  volume: string,
  { commands, timeoutMs }: { commands?: Commands | undefined; timeoutMs?: number } = {},
): Promise<ExecSession> {
  await expectVolume(engine, volume);
  const over = new AbortController();
  async function* output(): AsyncIterable<ExecOutput> {
    const hold = commands ? await holdByCommands(engine, commands) : await engine.holdVolume(volume);
    try {
      for await (const bytes of packVolume(engine, volume, hold, over.signal, timeoutMs))
        yield { stream: 'stdout', bytes };
    } finally {
      await hold.release();
    }
  }
  return { ...OUTPUT_ALONE, output: output(), close: () => over.abort() };
}
