/** Lists all faults. To add one, write its file and add a line here. */

import type { Action } from '../run/event.ts';
import { address } from './address.ts';
import { agent } from './agent.ts';
import { allMoved } from './all-moved.ts';
import { badLink } from './bad-link.ts';
import { blink } from './blink.ts';
import { blockedLink } from './blocked-link.ts';
import { bootHost } from './boot.ts';
import { clock } from './clock.ts';
import { clockAhead } from './clock-ahead.ts';
import { clockBehind } from './clock-behind.ts';
import { clockDrift } from './clock-drift.ts';
import { clog } from './clog.ts';
import { crashAtPersist } from './crash-at-persist.ts';
import { die } from './die.ts';
import { diskFull } from './disk-full.ts';
import { diskHung } from './disk-hung.ts';
import { diskSlow } from './disk-slow.ts';
import { disorder } from './disorder.ts';
import { engineAway } from './engine-away.ts';
import { engineErrors } from './engine-errors.ts';
import { engineHang } from './engine-hang.ts';
import { engineRestart } from './engine-restart.ts';
import { eventsLost } from './events-lost.ts';
import { floodsLost } from './floods-lost.ts';
import { foreign } from './foreign.ts';
import { imagesRemoved } from './images-removed.ts';
import { looksLost } from './looks-lost.ts';
import { lyingDisk } from './lying-disk.ts';
import { meddle } from './meddle.ts';
import { nameTaken } from './name-taken.ts';
import { newerPeer } from './newer-peer.ts';
import { oldSnapshot } from './old-snapshot.ts';
import { oneWay } from './one-way.ts';
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { power } from './power.ts';
import { registry } from './registry.ts';
import { rowsMissing } from './rows-missing.ts';
import { slow } from './slow.ts';
import { stall } from './stall.ts';
import { storeLost } from './store-lost.ts';
import { stutter } from './stutter.ts';
import { twin } from './twin.ts';
import { unhealthy } from './unhealthy.ts';
import { upgrade } from './upgrade.ts';

export const FAULTS: Record<string, Action> = {
  address,
  agent,
  'bad-link': badLink,
  boot: bootHost,
  clock,
  'clock-behind': clockBehind,
  'clock-drift': clockDrift,
  clog,
  'crash-at-persist': crashAtPersist,
  die,
  'disk-full': diskFull,
  'disk-slow': diskSlow,
  disorder,
  'engine-errors': engineErrors,
  'engine-hang': engineHang,
  'engine-restart': engineRestart,
  'events-lost': eventsLost,
  foreign,
  'newer-peer': newerPeer,
  'old-snapshot': oldSnapshot,
  'one-way': oneWay,
  partition,
  pause,
  power,
  registry,
  'rows-missing': rowsMissing,
  slow,
  stall,
  'store-lost': storeLost,
  unhealthy,
  'clock-ahead': clockAhead,
  'lying-disk': lyingDisk,
  blink,
  stutter,
  'engine-away': engineAway,
  'images-removed': imagesRemoved,
  meddle,
  'name-taken': nameTaken,
  twin,
  'floods-lost': floodsLost,
  'all-moved': allMoved,
  upgrade,
  'blocked-link': blockedLink,
  'disk-hung': diskHung,
  'looks-lost': looksLost,
};
