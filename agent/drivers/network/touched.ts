/**
 * Notices cheaply whether anybody has touched our objects in the kernel, since starting a process for each
 * check would cost more than all other work. Our own changes of links count too; the next check then finds
 * all in order.
 */
import { existsSync, readFileSync } from 'node:fs';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { hasLegacyIptables } from '../../base/system/accept-rules.ts';
import { IP_ROUTE_PROTO, OVERLAY_DEVICES, WIREGUARD_ROUTE_METRIC } from '../../base/system/link-names.ts';
import type { FirewallMonitor } from './rule-changes.ts';
import type { Underlay } from './underlay.ts';
import { listContainerVeths } from './wiring.ts';

/** Every so many checks, everything counts as touched. */
const ALL_EVERY = 75;

export interface KernelChanges {
  /** also true when this host has a new address or MTU */
  all: boolean;
  rules: boolean;
  /** the tunnel, routes or Docker's bridge */
  links: boolean;
  /** links of containers have come or gone, and then stayed the same for one check */
  containers: boolean;
}

export interface KernelChangeWatch {
  /** what was touched since the last call; true also where that cannot be known */
  since(): KernelChanges;
}

export function watchKernelChanges(
  rules: FirewallMonitor,
  underlay: Pick<Underlay, 'address' | 'mtu'>,
): KernelChangeWatch {
  const isMoved = changeOf(() => `${underlay.address()} ${underlay.mtu()}`);
  const isRelinked = changeOf(linkTraces);
  const isInFlux = changeOf(() => listContainerVeths().join());
  const isLegacyNew = changeOf(() => (hasLegacyIptables() ? 'legacy' : ''));
  let wasInFlux = false;
  let looks = 0;
  return {
    since: () => {
      const all = isMoved() || looks % ALL_EVERY === 0;
      looks += 1;
      const inFlux = isInFlux();
      const containers = wasInFlux && !inFlux;
      wasInFlux = inFlux;
      return {
        all,
        rules: rules.isTouched() || isLegacyNew() || all,
        links: isRelinked() || all,
        containers,
      };
    },
  };
}

/**
 * Returns a function that tells whether `read` gives another text than at the call before. A failure counts
 * as no text.
 */
function changeOf(read: () => string): () => boolean {
  let seen = '';
  return () => {
    const before = seen;
    seen = tryOr('', read);
    return seen !== before;
  };
}

/** Matches the lines of `/proc/net/route` that have our metrics in the seventh column. */
const OUR_ROUTES = new RegExp(`^(?:\\S+\\t){6}(?:${IP_ROUTE_PROTO}|${WIREGUARD_ROUTE_METRIC})\\t.*`, 'gm');

/**
 * Reads the kernel's files on devices and routes, only to compare them with the last reading. The kernel
 * answers from memory, and reading by the thread pool would cost ten times as much.
 */
function linkTraces(): string {
  const devices = OVERLAY_DEVICES.map((device) => `/sys/class/net/${device}`)
    .filter((folder) => existsSync(folder))
    .flatMap((folder) =>
      ['ifindex', 'flags', 'ifalias'].map((file) => readFileSync(`${folder}/${file}`, 'utf8')),
    );
  return [...devices, ...(readFileSync('/proc/net/route', 'utf8').match(OUR_ROUTES) ?? [])].join('\n');
}
