/** Puts standbys into the places of their volumes, at a takeover. */
import { existsSync, readFileSync } from 'node:fs';
import type { StandbyJob } from '../../protocol/contract/standby.ts';
import type { Member } from '../member.ts';
import { installMirror } from '../mirror/copies.ts';
import { writePrivateFile } from '../trust/keys.ts';
import { hasVolume, setAside } from './aside.ts';
import { listHeld } from './held.ts';

type Install = Extract<StandbyJob, { do: 'install' }>;
type Installer = Pick<Member, 'engine' | 'standby'>;

/** A takeover whose former volumes are out of the way. */
interface Cleared {
  id: number;
  setAside: string[];
}

/**
 * Can be repeated after a crash at any point. A note on disk tells that the former volumes are set aside; otherwise a second
 * try would take an installed standby for former data.
 */
export async function install(member: Installer, job: Install): Promise<{ setAside: string[] }> {
  const { engine, standby } = member;
  const held = new Set((await listHeld(member)).map(({ volume }) => volume));
  const key = job.volumes.map(({ name }) => name).join();
  let cleared = readTakeovers(standby.takeoversFile).get(key);
  if (cleared?.id !== job.id) {
    const missing = job.volumes.find(({ name }) => !held.has(name));
    if (missing) throw new Error(lostText(missing.name));
    cleared = { id: job.id, setAside: [] };
    for (const { name, aside } of job.volumes)
      if (await setAside(engine, name, aside)) cleared.setAside.push(name);
    const takeovers = readTakeovers(standby.takeoversFile).set(key, cleared);
    writePrivateFile(standby.takeoversFile, JSON.stringify([...takeovers]));
  }
  for (const { name, labels } of job.volumes) {
    if (held.has(name)) {
      // Docker takes the labels of a volume only when it creates that.
      if (labels) await engine.volumeFolder(name, labels);
      await installMirror(member, name, 'standby');
    } else if (!(await hasVolume(engine, name))) throw new Error(lostText(name));
  }
  return { setAside: cleared.setAside };
}

const lostText = (volume: string): string =>
  `the standby of ${volume} is gone from this host's disk: wait for its owner, or restore a backup`;

const readTakeovers = (file: string): Map<string, Cleared> =>
  new Map(existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : []);
