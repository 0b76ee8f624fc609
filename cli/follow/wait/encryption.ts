/** Waits until the hosts follow the setting for encryption, and tells what is encrypted. */
import type { ApiEnvelope } from '../../../protocol/base/contract/api.ts';
import type { EncryptionInfo } from '../../../protocol/base/contract/encryption.ts';
import { describeMixedEncryption, slowWireGuardWarning } from '../../../protocol/base/words/encryption.ts';
import { count, oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';
import { detachable } from './detachable.ts';
import { pollAgentUntil } from './look.ts';

const LOOK_MS = 250;

/**
 * True while hosts are still switching. Pairs with a failed host do not count, since waiting does not help
 * them.
 */
const isMoving = ({ pairs, hosts }: EncryptionInfo): boolean =>
  pairs.some(({ isAway }) => !isAway) || hosts.some(({ traffic }) => traffic === 'cut-off');

export const awaitChangeover = (context: Context, timeoutMs: number): Promise<ApiEnvelope<EncryptionInfo>> =>
  detachable(
    context,
    (progress) =>
      pollAgentUntil(
        () => context.call('GET /networks/encryption', {}),
        ({ data }) => {
          if (isMoving(data)) progress.show([`waiting for ${count(data.openPairs, 'pair')} of hosts`]);
          return !isMoving(data);
        },
        { timeoutMs, everyMs: LOOK_MS },
      ),
    'shoal network ls',
  );

/** Says "encrypted" only if all pairs are. */
export function trafficText({ isOn, isPending, traffic, hosts }: EncryptionInfo): string {
  if (isPending && traffic === 'plain')
    return 'traffic between hosts is not encrypted yet, but will be once WireGuard connects all hosts';
  if (traffic === 'mixed') return `encryption is ${isOn ? 'on' : 'off'}, but not all hosts have switched yet`;
  if (traffic === 'plain') return 'traffic between hosts is not encrypted';
  const between =
    hosts.length > 1 ? `between the containers of all ${hosts.length} hosts` : 'to hosts that join';
  return `traffic ${between} is encrypted`;
}

export function tellSlowHosts(context: Context, { isOn, hosts }: EncryptionInfo): void {
  const slow = hosts.filter(({ wireGuard }) => wireGuard === 'wireguard-go').map(({ host }) => host);
  if (isOn && slow.length > 0) context.tell(`note: ${oneLine(slowWireGuardWarning(slow))}`);
}

/** Returns true if the hosts follow the setting `isOn`. Otherwise it prints why not. */
export function tellShortfall(context: Context, info: EncryptionInfo, isOn: boolean): boolean {
  if (info.isOn !== isOn)
    context.tell(
      `shoal: encryption was turned ${info.isOn ? 'on' : 'off'} in the meantime: \`shoal events\` shows where`,
    );
  else if (info.traffic === 'mixed') context.tell(`shoal: ${oneLine(describeMixedEncryption(info))}`);
  else return true;
  return false;
}
