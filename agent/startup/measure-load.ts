import type { Settings } from '../base/settings.ts';
import { diskSpaces } from '../base/system/disks.ts';
import { everySeconds } from '../base/system/periodic.ts';
import type { Engine } from '../drivers/engine/engine.ts';
import type { Loop } from '../loop/loop.ts';

const LOAD_EVERY_S = 5;

/** Passes this host's load to the loop every few seconds, until the returned function is called. */
export function measureLoad(engine: Engine, loop: Loop, settings: Settings): () => void {
  let isMeasuring = false;
  // Run only one measurement at a time: each call to a hung disk blocks one of Node's few IO threads.
  const next = async (): Promise<void> => {
    if (isMeasuring) return;
    isMeasuring = true;
    await measure(engine, loop, settings).finally(() => {
      isMeasuring = false;
    });
  };
  void next();
  return everySeconds(LOAD_EVERY_S, () => void next());
}

async function measure(engine: Engine, loop: Loop, { dataDir, engine: url }: Settings): Promise<void> {
  const { root, imagesRoot } = loop.read((state) => state.local.engine) ?? {};
  // An engine behind a TCP address may run on another machine.
  const folders = root && url.startsWith('unix:') ? [dataDir, root, imagesRoot ?? []].flat() : [dataDir];
  const [usage, disks] = await Promise.all([engine.usage(), diskSpaces(folders)]);
  loop.post({ kind: 'load', ...usage, disks });
}
