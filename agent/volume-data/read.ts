import { OUTPUT_ALONE } from '../engine/copy.ts';
import type { Engine, ExecOutput, ExecSession } from '../engine/engine.ts';
import { type Commands, freezeByCommands } from './commands.ts';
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
    const freeze = commands ? await freezeByCommands(engine, commands) : await engine.freezeVolume(volume);
    try {
      for await (const bytes of packVolume(engine, volume, freeze, over.signal, timeoutMs))
        yield { stream: 'stdout', bytes };
    } finally {
      await freeze.release();
    }
  }
  return { ...OUTPUT_ALONE, output: output(), close: () => over.abort() };
}
