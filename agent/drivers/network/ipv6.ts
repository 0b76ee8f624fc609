/**
 * Finds out whether clients can reach this host by IPv6. Ports on every host answer none of them, and a
 * deploy says so.
 */
import { readFileSync } from 'node:fs';
import { isContainerInterface } from '../../base/system/link-names.ts';

/** Unique local addresses have this scope too; link-local ones and `::1` do not. */
const GLOBAL_SCOPE = '00';

export function hasGlobalIpv6(): boolean {
  try {
    return readFileSync('/proc/net/if_inet6', 'utf8')
      .split('\n')
      .map((line) => line.split(/\s+/))
      .some(([, , , scope, , device = '']) => scope === GLOBAL_SCOPE && !isContainerInterface(device));
  } catch {
    // A kernel without IPv6 has no such file.
    return false;
  }
}
