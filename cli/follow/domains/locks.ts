/** Waits until every proxy has confirmed access rules. */
import type { LockInfo } from '../../../protocol/base/contract/access.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { lockText, writtenLabel } from '../../../protocol/base/formats/access.ts';
import { unconfirmedText } from '../../../protocol/base/formats/domains.ts';
import { DOMAINS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { EXIT } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';
import { lookUntil } from '../wait/look.ts';

/** Returns the exit code. A host that is not alive is named, and not waited for. */
export async function untilLocked(context: Context, isOwn: (lock: LockInfo) => boolean): Promise<number> {
  const look = async () => (await context.call('GET /access', {})).data.locks.filter(isOwn);
  const isOver = ({ fault, unconfirmed }: LockInfo): boolean =>
    fault !== null || !unconfirmed.some(({ state }) => state === 'alive' || state === 'suspect');
  const locks = await lookUntil(look, (all) => all.every(isOver), { timeoutMs: 60_000, everyMs: 250 });
  const faults = locks.flatMap((lock) => {
    if (lock.fault !== null) return `${lock.name}: ${lock.fault}`;
    return lock.unconfirmed.length > 0
      ? `${unconfirmedText(lock)}, where visitors may still have their previous access; \`shoal access ls\` shows when the rule is in effect`
      : [];
  });
  for (const fault of faults) context.tell(`shoal: ${oneLine(fault)}`);
  return faults.length > 0 ? EXIT.failed : EXIT.done;
}

/** Waits for the own rules of the services `locked`, and for the rules of the domains that the services `routed` have. */
export async function untilServicesLocked(
  context: Context,
  locked: readonly string[],
  routed: readonly string[],
): Promise<number> {
  if (locked.length + routed.length === 0) return EXIT.done;
  const isOwn = ({ name, services = [] }: LockInfo): boolean =>
    locked.includes(name) || services.some((one) => routed.includes(one));
  return untilLocked(context, isOwn);
}

export function untilDeployLocked(context: Context, specs: readonly ServiceSpec[]): Promise<number> {
  const locked = specs.flatMap((spec) => (lockText(spec) === undefined ? [] : spec.Name));
  const routed = specs.flatMap((spec) => (writtenLabel(spec, DOMAINS_LABEL) ? spec.Name : []));
  return untilServicesLocked(context, locked, routed);
}
