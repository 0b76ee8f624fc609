/** A program to compare: it runs replicas of a service on the hosts of a bed. */
import type { Bed } from '../../hosts/bed.ts';
import { BUSYBOX_IMAGE } from '../../hosts/bed.ts';

export interface Peer {
  /** Starts the program and resolves when it takes commands. */
  up(bed: Bed): Promise<void>;
  /** Resolves when the command is accepted; for the floor when the containers run. */
  create(bed: Bed, service: string, replicas: number): Promise<void>;
  /** Resolves when the command is accepted. */
  remove(bed: Bed, service: string): Promise<void>;
  down(bed: Bed): Promise<void>;
}

/**
 * The container that every program runs. It is stopped by KILL, since busybox httpd ignores TERM as process
 * 1.
 */
export const HTTPD = {
  image: BUSYBOX_IMAGE,
  command: ['httpd', '-f', '-p', '80', '-h', '/www'],
  stopSignal: 'SIGKILL',
} as const;
