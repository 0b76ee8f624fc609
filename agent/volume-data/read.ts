import type { Carrier } from '../bulk/session.ts';
import { OUTPUT_ALONE } from '../engine/copy.ts';
import type { Engine, ExecOutput, ExecSession } from '../engine/engine.ts';
import type { VolumeCarrier } from './carrier.ts';
import { type Commands, freezeByCommands } from './commands.ts';
import { expectVolume, packFiles } from './pack.ts';

interface ReadOptions {
  commands?: Commands | undefined;
  /** sends the files in place of the session's output */
  carrier?: Carrier<VolumeCarrier> | null;
  timeoutMs?: number;
}

/**
 * Streams the files of a volume in the format of `writeVolume`. Tasks that write to the volume are paused
 * meanwhile, unless `commands` are given instead.
 */
export async function readVolume(
  engine: Engine,
  volume: string,
  { commands, carrier, timeoutMs }: ReadOptions = {},
): Promise<ExecSession> {
  await expectVolume(engine, volume);
  const over = new AbortController();
  async function* output(): AsyncIterable<ExecOutput> {
    const freeze = commands ? await freezeByCommands(engine, commands) : await engine.freezeVolume(volume);
    try {
      const folder = await engine.volumeFolder(volume);
      carrier?.offer(freeze);
      if (carrier) await carrier.remote.pack(folder, freeze.isLoose === true);
      else
        for await (const bytes of packFiles(folder, freeze, over.signal, timeoutMs))
          yield { stream: 'stdout', bytes };
    } finally {
      await freeze.release();
    }
  }
  return { ...OUTPUT_ALONE, output: output(), close: () => over.abort() };
}
