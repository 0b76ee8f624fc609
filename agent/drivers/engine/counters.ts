/**
 * The counters that the kernel keeps for a container. Its files never wait for a disk, so they are read
 * synchronously.
 */
import { closeSync, openSync, readSync } from 'node:fs';

/** Totals since the container started, and its present memory. Null: this figure cannot be read. */
export interface ContainerCounters {
  /** Unix time by the engine's clock; changes when the counters begin anew */
  startedMs: number;
  cpuMs: number | null;
  /** the CPU time of each thread, by its id; only if it was asked for, and can be read */
  threadMs?: Map<string, number>;
  memoryBytes: number | null;
  receivedBytes: number | null;
  sentBytes: number | null;
}

export interface DeviceTraffic {
  receivedBytes: number;
  sentBytes: number;
}

/** `readFileSync` would allocate a new buffer for each file, since the kernel's files have no size. */
const buffer = Buffer.alloc(8_192);

/** Empty if the file cannot be read. */
export function readKernelFile(path: string): string {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    let text = '';
    for (let count = readSync(file, buffer); count > 0; count = readSync(file, buffer))
      text += buffer.toString('latin1', 0, count);
    return text;
  } catch {
    return '';
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Reads a file like /proc/net/dev: the traffic of each device but the loopback. */
export function readDeviceTraffic(path: string): Map<string, DeviceTraffic> {
  const lines = readKernelFile(path).matchAll(/^ *([^\s:]+): *(\d+)(?: +\d+){7} +(\d+)/gm);
  const devices = new Map<string, DeviceTraffic>();
  for (const [, name = '', received, sent] of lines)
    if (name !== 'lo') devices.set(name, { receivedBytes: Number(received), sentBytes: Number(sent) });
  return devices;
}

/** Adds up the devices of a container. One without a device has no network of its own, and so no figures. */
export function sumTraffic(devices: DeviceTraffic[]): Pick<ContainerCounters, keyof DeviceTraffic> {
  const total = (key: keyof DeviceTraffic) =>
    devices.length === 0 ? null : devices.reduce((sum, device) => sum + device[key], 0);
  return { receivedBytes: total('receivedBytes'), sentBytes: total('sentBytes') };
}
