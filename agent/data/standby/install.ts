/** Puts a standby or a set-aside volume into the place of its volume, at a failover. */
import { existsSync, readFileSync } from 'node:fs';
import type { StandbyAction } from '../../../protocol/base/contract/standby.ts';
import { writePrivateFile } from '../../base/keys/keys.ts';
import { installMirror } from '../mirror/copies.ts';
import { hasVolume, setVolumeAside } from './aside.ts';
import type { StandbyContext } from './open.ts';
import { listStandbys } from './stored.ts';

/** A failover whose former volume is out of the way. */
interface Cleared {
  id: number;
  isKept: boolean;
}

/**
 * Can be repeated after a crash at any point. A note on disk tells that the former volume is set aside;
 * otherwise a second try would take an installed standby for former data.
 */
export async function installStandby(
  member: Pick<StandbyContext, 'engine' | 'standby'>,
  { id, volume, aside, labels, from }: Extract<StandbyAction, { do: 'install' }>,
): Promise<{ isKept: boolean }> {
  const { engine, standby } = member;
  const gone = new Error(`${from ?? `the standby copy of ${volume}`} is missing from this host's disk`);
  const isHeld = from
    ? await hasVolume(engine, from)
    : (await listStandbys(member)).some((one) => one.volume === volume);
  let cleared = readFailovers(standby.takeoversFile).get(volume);
  if (cleared?.id !== id) {
    if (!isHeld) throw gone;
    cleared = { id, isKept: await setVolumeAside(engine, volume, aside) };
    const failovers = readFailovers(standby.takeoversFile).set(volume, cleared);
    writePrivateFile(standby.takeoversFile, JSON.stringify([...failovers]));
  }
  if (isHeld) {
    // Docker takes the labels of a volume only when it creates that.
    if (labels) await engine.volumeFolder(volume, labels);
    await (from ? setVolumeAside(engine, from, volume) : installMirror(member, volume, 'standby'));
  } else {
    // An earlier try has installed the standby, or has only created the volume.
    const [found] = await engine.volumes([volume], false);
    if (!found || found.isEmpty) throw gone;
  }
  return { isKept: cleared.isKept };
}

const readFailovers = (file: string): Map<string, Cleared> =>
  new Map(existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : []);
