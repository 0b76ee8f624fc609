import { isBindPath } from '../../protocol/base/formats/folder.ts';
import type { DataDisk } from '../../protocol/base/load.ts';
import { localTaskVolumeNames } from '../../protocol/model/volumes/folders.ts';
import type { Settings } from '../base/settings.ts';
import { type DataFolder, diskSpaces, measureDataDisks } from '../base/system/disks.ts';
import { everySeconds } from '../base/system/periodic.ts';
import type { Engine } from '../drivers/engine/engine.ts';
import { oomKillCount } from '../drivers/engine/host-usage.ts';
import type { Loop } from '../loop/loop.ts';

const LOAD_EVERY_S = 5;

/** Skips each call while the last one runs: each call to a hung disk blocks one of Node's few IO threads. */
function oneAtATime(work: () => Promise<void>): () => void {
  let isBusy = false;
  return () => {
    if (isBusy) return;
    isBusy = true;
    void work().finally(() => {
      isBusy = false;
    });
  };
}

/** Passes this host's load to the loop every few seconds, until the returned function is called. */
export function startLoadReports(engine: Engine, loop: Loop, { dataDir, engine: url }: Settings): () => void {
  function places(): { own: string[]; volumes: string | null } {
    const { root, imagesRoot } = loop.read((state) => state.local.engine) ?? {};
    // An engine behind a TCP address may run on another machine.
    if (!root || !url.startsWith('unix:')) return { own: [dataDir], volumes: null };
    return { own: [dataDir, root, imagesRoot ?? []].flat(), volumes: `${root}/volumes` };
  }
  let withData: DataDisk[] | undefined;
  // A disk with data that hangs must not hold up the host's load.
  const measureData = oneAtATime(async () => {
    const { own, volumes } = places();
    if (volumes === null) return;
    const data = loop
      .read(localTaskVolumeNames)
      .map((name): DataFolder => ({ name, folder: isBindPath(name) ? name : `${volumes}/${name}/_data` }));
    withData = await measureDataDisks([{ name: volumes, folder: volumes, isOfVolumes: true }, ...data], own);
  });
  const measure = oneAtATime(async () => {
    measureData();
    const { own, volumes } = places();
    const [usage, disks] = await Promise.all([engine.usage(), diskSpaces([own, volumes ?? []].flat())]);
    loop.post({
      kind: 'load',
      ...usage,
      ...loop.delays(),
      disks,
      dataDisks: withData,
      oomKills: oomKillCount(),
    });
  });
  measure();
  return everySeconds(LOAD_EVERY_S, measure);
}
