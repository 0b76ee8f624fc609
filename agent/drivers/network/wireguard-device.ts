/** Makes and removes the WireGuard device: the kernel's where it exists, else one of `wireguard-go`. */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { INSTALL_TEXT } from '../../../protocol/base/words/encryption.ts';
import { textOf } from '../../base/system/error-text.ts';
import { WIREGUARD } from '../../base/system/link-names.ts';
import { isInstalled, run, TimedOut } from '../../base/system/tools.ts';
import { configureDevice, type WireGuardOptions } from './wireguard-file.ts';

const FOLDER = `/sys/class/net/${WIREGUARD}`;
/** A device that exists for a moment, since only an attempt loads the kernel's module. */
const TRIAL = `${WIREGUARD}try`;

export const hasDevice = (device = WIREGUARD): boolean => existsSync(`/sys/class/net/${device}`);

export type Driver = 'kernel' | 'wireguard-go';

/** The backend that can create the device, or a short reason why there is none. */
export type Found = { driver: Driver } | { lack: string; isMissing?: true };

const MISSING: Found = { lack: `no WireGuard: ${INSTALL_TEXT}`, isMissing: true };
/** Pause after a failed trial. */
const AGAIN_MS = 15_000;

/**
 * Returns a function that finds the driver by configuring a trial device. A success is kept. A failure is kept for a while,
 * unless the caller asks for a `fresh` try.
 */
export function driverFinder(options: WireGuardOptions): (fresh?: boolean) => Promise<Found> {
  let last: Promise<Found> | undefined;
  let tried = { at: Number.NEGATIVE_INFINITY, hadGo: false };
  const next = async (before: Found | undefined, fresh: boolean): Promise<Found> => {
    if (before && 'driver' in before) return before;
    if (!isInstalled('wg')) return MISSING;
    const hadGo = isInstalled('wireguard-go');
    // A kernel does not get WireGuard by itself, so only a new program or a command is worth another trial.
    const isDue =
      before === MISSING ? tried.at < 0 || hadGo !== tried.hadGo : performance.now() - tried.at > AGAIN_MS;
    if (before && !fresh && !isDue) return before;
    tried = { at: performance.now(), hadGo };
    return tryOut(options).catch((error) => ({
      lack: `a WireGuard installation that does not work: ${textOf(error)}`,
    }));
  };
  // One trial runs at a time, since all have one device.
  return (fresh = false) => {
    last = Promise.resolve(last).then((before) => next(before, fresh));
    return last;
  };
}

async function tryOut(options: WireGuardOptions): Promise<Found> {
  // If an earlier agent has left a device, keep its backend.
  if (hasDevice()) return { driver: existsSync(`${FOLDER}/tun_flags`) ? 'wireguard-go' : 'kernel' };
  // The trial device is there already if an agent has died in this function.
  await removeDevice(TRIAL);
  try {
    const driver = await makeTrial();
    if (!driver) return MISSING;
    await configureDevice(
      TRIAL,
      `[Interface]\nPrivateKey = ${randomBytes(32).toString('base64')}\n`,
      options,
    );
    return { driver };
  } finally {
    await removeDevice(TRIAL);
  }
}

async function makeTrial(): Promise<Driver | null> {
  try {
    await makeDevice('kernel', TRIAL);
    return 'kernel';
  } catch (error) {
    if (error instanceof TimedOut) throw error;
    if (!isInstalled('wireguard-go') || !existsSync('/dev/net/tun')) return null;
    await makeDevice('wireguard-go', TRIAL);
    return 'wireguard-go';
  }
}

export async function makeDevice(driver: Driver, device = WIREGUARD): Promise<void> {
  if (driver === 'kernel') await run('ip', ['link', 'add', device, 'type', 'wireguard']);
  // The program puts itself into the background, unless variables such as LOG_LEVEL say otherwise. Signals to the agent's group must not end it.
  else
    await run('wireguard-go', [device], '', {
      detached: true,
      cwd: '/',
      env: { PATH: process.env['PATH'] },
    });
  // A kernel without IPv6 refuses this, and does not need it.
  await run('ip', ['link', 'set', device, 'addrgenmode', 'none']).catch(() => undefined);
}

/** Deletes the device with its routes. A `wireguard-go` ends with its device. */
export async function removeDevice(device = WIREGUARD): Promise<void> {
  if (hasDevice(device)) await run('ip', ['link', 'delete', device]);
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
