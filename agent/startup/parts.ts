/** What the parts of a member are made from. */
import type { Event } from '../../protocol/input.ts';
import type { HostCrypto } from '../../protocol/trust/sealing.ts';
import type { Identity } from '../base/keys/keys.ts';
import type { Settings } from '../base/settings.ts';
import type { Log } from '../base/system/log.ts';
import type { Count } from '../drivers/engine/docker/pull.ts';
import type { Advertised } from '../features/joining/advertised.ts';
import type { Drivers, Loop } from '../loop/loop.ts';
import type { Member } from '../member.ts';

export interface Parts {
  settings: Settings;
  identity: Identity;
  crypto: HostCrypto;
  address: Advertised;
  log: Log;
  /** input of the loop; dropped until the loop runs, as nothing has asked for it yet */
  inbox: {
    post(event: Event): void;
    read: Loop['read'] | null;
    command: Loop['command'] | null;
    turned(): void;
    /** gets an image from another host */
    fetchImage: ((image: string, count: Count) => Promise<void>) | null;
  };
  /** null until all parts run */
  member?: Member;
  /** false while this host joins */
  isWorking: boolean;
  /** ends the membership (rules V6, T2) */
  quit: Drivers['quit'];
  /** run in reverse order */
  closers: (() => Promise<void>)[];
}
