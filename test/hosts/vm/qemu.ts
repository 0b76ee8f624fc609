// The power of one virtual machine: its process of QEMU. When that is killed, the machine loses what it has
// not synced.
import { join } from 'node:path';
import { linkOf, macOf } from '../network.ts';
import { marker } from '../power.ts';
import { must } from '../run.ts';
import { type BedState, hostOf } from '../state.ts';
import { diskOf, spareDiskOf } from './disk.ts';

export const QEMU = 'qemu-system-x86_64';

/**
 * KVM must be asked for: on a machine that is virtual itself, /dev/kvm may open and its guests never boot.
 * An old processor is the quickest to emulate that runs Node.js.
 */
const PROCESSOR = process.env['SHOAL_TEST_KVM']
  ? ['-accel', 'kvm', '-cpu', 'host']
  : ['-accel', 'tcg', '-cpu', 'Nehalem'];

/** The file with what a machine has printed on its console since it got power. */
export const consoleOf = (state: BedState, index: number): string =>
  join(hostOf(state, index).dir, 'console.log');

/**
 * Switches a machine on, with one core and 2 GB. Its tap device must exist. `findInits` finds it by its name.
 */
export async function startQemu(state: BedState, index: number): Promise<void> {
  const { name, subnet } = state;
  const { dir } = hostOf(state, index);
  await must([
    ...[QEMU, '-name', marker(name, index), '-daemonize', '-nodefaults', '-display', 'none'],
    ...['-machine', 'q35', ...PROCESSOR, '-smp', '1', '-m', '2048', '-device', 'virtio-rng-pci'],
    ...['-kernel', join(dir, 'kernel'), '-initrd', join(dir, 'initrd')],
    // With random addresses the emulator would translate each program again at each start.
    ...['-append', 'root=/dev/vda rw console=ttyS0 quiet mitigations=off norandmaps'],
    ...['-serial', `file:${consoleOf(state, index)}`],
    // Writes to the disk outlive QEMU in this machine's page cache, so QEMU need not sync them.
    ...[diskOf, spareDiskOf].flatMap((of) => [
      '-drive',
      `file=${of(hostOf(state, index))},format=raw,if=virtio,cache=unsafe`,
    ]),
    ...['-netdev', `tap,id=net,ifname=${linkOf(subnet, index)},script=no,downscript=no`],
    ...['-device', `virtio-net-pci,netdev=net,romfile=,mac=${macOf(subnet, index)}`],
  ]);
}
