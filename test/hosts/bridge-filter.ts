// The one setting of the machine's kernel that beds change. The last bed to end puts it back.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { must } from './run.ts';
import { BEDS_DIR } from './state.ts';

/** While this is 1, bridged frames pass the machine's own firewall, which may drop them. */
export const BRIDGE_FILTER = '/proc/sys/net/bridge/bridge-nf-call-iptables';
/**
 * The value from before the first bed. A file outlives a killed run, and one in /run ends with the setting,
 * at a reboot.
 */
const SAVED = '/run/shoal-test-bridge-filter';

const SWITCH_OFF = `
[ -s ${SAVED} ] || cat ${BRIDGE_FILTER} >${SAVED}
echo 0 >${BRIDGE_FILTER}`;

// A bed counts while its bridge exists. Its reserved subnet alone may be a leftover from before a reboot.
const RESTORE = `
[ -s ${SAVED} ] || exit 0
for reserved in ${join(BEDS_DIR, '.subnet-')}*; do
  [ ! -e "/proc/sys/net/ipv4/conf/shoal\${reserved##*-}" ] || exit 0
done
cat ${SAVED} >${BRIDGE_FILTER}
rm ${SAVED}`;

/**
 * Beds of several processes start and end at the same time. The kernel releases this lock when its holder is
 * killed.
 */
async function runLocked(script: string): Promise<void> {
  if (existsSync(BRIDGE_FILTER)) await must(['flock', BEDS_DIR, 'sh', '-ec', script]);
}

/** Call this once the bed's bridge exists, so that no other bed takes itself for the last one. */
export const switchOffBridgeFilter = (): Promise<void> => runLocked(SWITCH_OFF);

/** Restores the setting, unless another bed still needs it. */
export async function restoreBridgeFilter(): Promise<void> {
  if (existsSync(SAVED)) await runLocked(RESTORE);
}
