/** The action of the duty `public-dns`: makes the changes, tries the addresses, and reads the zone. */
import type { ActionOutcome } from '../../../../protocol/control/duties/duty.ts';
import type {
  PublicDnsAction,
  PublicDnsResult,
} from '../../../../protocol/control/duties/types/public-dns.ts';
import { semaphore } from '../../../base/semaphore.ts';
import { oneLineOf } from '../../../base/system/error-text.ts';
import { type AskContext, answeredOnly } from '../../../between/calls/ask-hosts.ts';
import type { Core } from '../../../loop/core.ts';
import { openDnsProvider } from './provider.ts';
import { PUBLIC_IP_PROBE_TIMEOUT_MS, probePublicIpsCall } from './reach.ts';

const AT_ONCE = 8;

async function act(member: AskContext & Core, action: PublicDnsAction): Promise<PublicDnsResult> {
  const { zone, changes, queries, probes } = action;
  const provider = await openDnsProvider(zone);
  const gate = semaphore(AT_ONCE, 60_000);
  // A name that the provider refuses must not keep a dead host in the other names.
  const made = await Promise.allSettled(changes.map((change) => gate.run(() => provider.change(change))));
  const errors = made.flatMap((one) => (one.status === 'rejected' ? [one.reason] : []));
  const limit = errors.find((error) => error.retryAfterMs);
  if (limit) throw limit;
  const refusal = errors[0] && oneLineOf(errors[0]).slice(0, 400);
  const asked = await Promise.all(
    probes.map(({ host, addresses }) =>
      probePublicIpsCall.ask(member, [host], PUBLIC_IP_PROBE_TIMEOUT_MS + 1_000, { addresses }),
    ),
  );
  const reached = answeredOnly(asked.flat()).flatMap(({ host, answer }) =>
    answer.map((address) => ({ by: host, address })),
  );
  const all = queries.length === 0 ? [] : await provider.ask(queries.flatMap(([, ofName]) => ofName));
  return { reached, refusal, answers: queries.map(([, { length }]) => all.splice(0, length)) };
}

export const actOnPublicDns = (member: AskContext & Core, action: PublicDnsAction): Promise<ActionOutcome> =>
  act(member, action).then(
    (result) => ({ ok: true, result }),
    (error) => ({ ok: false, error: oneLineOf(error), retryAfterMs: error.retryAfterMs }),
  );
