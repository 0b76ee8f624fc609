/** Makes and removes the WireGuard device: the kernel's where it exists, else one of `wireguard-go`. */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { INSTALL_WIREGUARD_ADVICE } from '../../../protocol/base/words/encryption.ts';
import { errorText } from '../../base/system/error-text.ts';
import { WIREGUARD_DEVICE } from '../../base/system/link-names.ts';
import { execTool, isToolInstalled, ToolTimedOut } from '../../base/system/tools.ts';
import { applyWireGuardConfig, type WireGuardOptions } from './wireguard-file.ts';

const FOLDER = `/sys/class/net/${WIREGUARD_DEVICE}`;
/** A device that exists for a moment, since only an attempt loads the kernel's module. */
const TRIAL = `${WIREGUARD_DEVICE}try`;

export const hasWireGuardDevice = (device = WIREGUARD_DEVICE): boolean =>
  existsSync(`/sys/class/net/${device}`);

export type WireGuardBackend = 'kernel' | 'wireguard-go';

/** The backend that can create the device, or a short reason why there is none. */
export type WireGuardSupport = { driver: WireGuardBackend } | { lack: string; isMissing?: true };

const MISSING: WireGuardSupport = { lack: `no WireGuard: ${INSTALL_WIREGUARD_ADVICE}`, isMissing: true };
/** Pause after a failed trial. */
const AGAIN_MS = 15_000;

/**
 * Returns a function that finds the driver by configuring a trial device. A success is kept. A failure is
 * kept for a while, unless the caller asks for a `fresh` try.
 */
export function wireGuardDetector(options: WireGuardOptions): (fresh?: boolean) => Promise<WireGuardSupport> {
  let last: Promise<WireGuardSupport> | undefined;
  let tried = { at: Number.NEGATIVE_INFINITY, hadGo: false };
  const next = async (before: WireGuardSupport | undefined, fresh: boolean): Promise<WireGuardSupport> => {
    if (before && 'driver' in before) return before;
    if (!isToolInstalled('wg')) return MISSING;
    const hadGo = isToolInstalled('wireguard-go');
    // A kernel does not get WireGuard by itself, so only a new program or a command is worth another trial.
    const isDue =
      before === MISSING ? tried.at < 0 || hadGo !== tried.hadGo : performance.now() - tried.at > AGAIN_MS;
    if (before && !fresh && !isDue) return before;
    tried = { at: performance.now(), hadGo };
    return tryOut(options).catch((error) => ({
      lack: `a WireGuard installation that does not work: ${errorText(error)}`,
    }));
  };
  // One trial runs at a time, since all have one device.
  return (fresh = false) => {
    last = Promise.resolve(last).then((before) => next(before, fresh));
    return last;
  };
}

async function tryOut(options: WireGuardOptions): Promise<WireGuardSupport> {
  // If an earlier agent has left a device, keep its backend.
  if (hasWireGuardDevice()) return { driver: existsSync(`${FOLDER}/tun_flags`) ? 'wireguard-go' : 'kernel' };
  // The trial device is there already if an agent has died in this function.
  await removeWireGuardDevice(TRIAL);
  try {
    const driver = await makeTrial();
    if (!driver) return MISSING;
    await applyWireGuardConfig(
      TRIAL,
      `[Interface]\nPrivateKey = ${randomBytes(32).toString('base64')}\n`,
      options,
    );
    return { driver };
  } finally {
    await removeWireGuardDevice(TRIAL);
  }
}

async function makeTrial(): Promise<WireGuardBackend | null> {
  try {
    await createWireGuardDevice('kernel', TRIAL);
    return 'kernel';
  } catch (error) {
    if (error instanceof ToolTimedOut) throw error;
    if (!isToolInstalled('wireguard-go') || !existsSync('/dev/net/tun')) return null;
    await createWireGuardDevice('wireguard-go', TRIAL);
    return 'wireguard-go';
  }
}

export async function createWireGuardDevice(
  driver: WireGuardBackend,
  device = WIREGUARD_DEVICE,
): Promise<void> {
  if (driver === 'kernel') await execTool('ip', ['link', 'add', device, 'type', 'wireguard']);
  // The program puts itself into the background, unless variables such as LOG_LEVEL say otherwise. Signals to
  // the agent's group must not end it.
  else
    await execTool('wireguard-go', [device], '', {
      detached: true,
      cwd: '/',
      env: { PATH: process.env['PATH'] },
    });
  // A kernel without IPv6 refuses this, and does not need it.
  await execTool('ip', ['link', 'set', device, 'addrgenmode', 'none']).catch(() => undefined);
}

/** Deletes the device with its routes. A `wireguard-go` ends with its device. */
export async function removeWireGuardDevice(device = WIREGUARD_DEVICE): Promise<void> {
  if (hasWireGuardDevice(device)) await execTool('ip', ['link', 'delete', device]);
}

/**
 * Calls back when `wireguard-go` ends, also one that an earlier agent has started. The returned function
 * stops watching.
 */
export function watchWireGuardGo(ended: () => void): () => void {
  const socket = connect(`/var/run/wireguard/${WIREGUARD_DEVICE}.sock`, () => socket.once('close', ended));
  socket
    .on('error', () => undefined)
    .resume()
    .unref();
  return () => void socket.off('close', ended).destroy();
}
