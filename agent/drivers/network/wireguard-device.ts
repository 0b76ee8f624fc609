/** Makes and removes the WireGuard device: the kernel's where it exists, else one of `wireguard-go`. */
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { WIREGUARD } from '../../base/system/link-names.ts';
import { isInstalled, run } from '../../base/system/tools.ts';

const FOLDER = `/sys/class/net/${WIREGUARD}`;
/** A device that exists for a moment, since only an attempt loads the kernel's module. */
const TRIAL = `${WIREGUARD}try`;

export const hasDevice = (): boolean => existsSync(FOLDER);

export type Driver = 'kernel' | 'wireguard-go';

/** Returns a function that finds what can make the device, and null while a program is missing. The kernel is asked once. */
export function driverFinder(): () => Promise<Driver | null> {
  let isInKernel: Promise<boolean> | undefined;
  let found: Driver | null = null;
  return async () => {
    if (found || !isInstalled('wg')) return found;
    // The device of an earlier agent stays what it is.
    isInKernel ??= hasDevice() ? Promise.resolve(!existsSync(`${FOLDER}/tun_flags`)) : tryKernel();
    if (await isInKernel) found = 'kernel';
    else if (isInstalled('wireguard-go') && existsSync('/dev/net/tun')) found = 'wireguard-go';
    return found;
  };
}

async function tryKernel(): Promise<boolean> {
  // The device is there already if an agent has died in this function.
  await run('ip', ['link', 'add', TRIAL, 'type', 'wireguard']).catch(() => undefined);
  return run('ip', ['link', 'delete', TRIAL]).then(
    () => true,
    () => false,
  );
}

export async function makeDevice(driver: Driver): Promise<void> {
  if (driver === 'kernel') await run('ip', ['link', 'add', WIREGUARD, 'type', 'wireguard']);
  // The program puts itself into the background, unless variables such as LOG_LEVEL say otherwise. Signals to the agent's group must not end it.
  else
    await run('wireguard-go', [WIREGUARD], '', {
      detached: true,
      cwd: '/',
      env: { PATH: process.env['PATH'] },
    });
  // A kernel without IPv6 refuses this, and does not need it.
  await run('ip', ['link', 'set', WIREGUARD, 'addrgenmode', 'none']).catch(() => undefined);
}

/** Deletes the device with its routes. A `wireguard-go` ends with its device. */
export async function removeDevice(): Promise<void> {
  if (hasDevice()) await run('ip', ['link', 'delete', WIREGUARD]);
}

/** Calls back when `wireguard-go` ends, also one that an earlier agent has started. The returned function stops watching. */
export function watchProcess(ended: () => void): () => void {
  const socket = connect(`/var/run/wireguard/${WIREGUARD}.sock`, () => socket.once('close', ended));
  socket
    .on('error', () => undefined)
    .resume()
    .unref();
  return () => void socket.off('close', ended).destroy();
}
