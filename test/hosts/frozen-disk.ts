/** Gives an agent's data folder a file system of its own, on which all writes can be made to hang. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { type Bed, type Host, ok } from './bed.ts';
import { must } from './run.ts';
import { setUp } from './setup.ts';

const imageOf = ({ dir }: Host): string => join(dir, 'data.img');

/** Restarts the agent. The mount and its loop device end with the host. */
export async function moveToOwnDisk(bed: Bed, host: Host): Promise<void> {
  await setUp(console.error, ['mkfs.ext4']);
  await bed.stopAgent(host.index);
  await must(['mkfs.ext4', '-q', '-d', host.dataDir, imageOf(host), '256M']);
  ok(await bed.exec(host.index, ['mount', '-o', 'loop', imageOf(host), host.dataDir]));
  await bed.startAgent(host.index);
}

/**
 * `fsfreeze` takes any folder and freezes the file system around it, so the script enters the folder and
 * checks that it lies in our image. It thaws when its input ends, as it does when the test is killed, and
 * after ten minutes at the latest.
 */
const FREEZE = `set -e
cd "$1"
[ "$(cat "/sys/dev/block/$(stat -c %Hd:%Ld .)/loop/backing_file")" -ef "$2" ]
trap 'fsfreeze --unfreeze .' EXIT
fsfreeze --freeze .
echo frozen
read -r -t 600 || true`;

/** Runs `work` while the disk of `moveToOwnDisk` is frozen. */
export async function whileFrozen(bed: Bed, host: Host, work: () => Promise<void>): Promise<void> {
  const folder = `/proc/${bed.agentPid(host.index)}/root${host.dataDir}`;
  // The script runs outside the host and the test's process group, so that it outlives both.
  const script = spawn('bash', ['-c', FREEZE, 'freeze', folder, imageOf(host)], {
    detached: true,
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const ended = once(script, 'exit');
  try {
    const [said] = await Promise.race([once(script.stdout, 'data'), ended]);
    if (String(said).trim() !== 'frozen')
      throw new Error(`${host.dataDir} was not frozen: it must be a mount of ${imageOf(host)}`);
    await work();
  } finally {
    script.stdin.destroy();
    await ended;
  }
}
