/** Waits until domains are served, and shows the progress. Ctrl-C ends only the wait. */

import type { Envelope } from '../../../protocol/base/contract/api.ts';
import type { DomainInfo } from '../../../protocol/base/contract/domains.ts';
import { faultLines } from '../../../protocol/base/formats/domains.ts';
import { EXIT } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import { type Context, sayJson, show } from '../../connection/context.ts';
import { detachable } from '../wait/detachable.ts';
import { lookUntil } from '../wait/look.ts';
import type { WaitOptions } from '../wait/settle.ts';
import { areAccepted, visitDomains } from './rejected.ts';
import { domainTable } from './table.ts';

const LOOK_MS = 500;
/** The look that first finds a domain served may have tried its HTTPS just before that. */
const HTTPS_GRACE_MS = 10_000;

/** True if the domain still has the certificate with this serial number. */
const isOld = ({ certificate }: DomainInfo, replaces: string | null): boolean =>
  certificate?.serial === replaces;

const waitLine = ({ name, isPlain, certificate, order, records }: DomainInfo): string =>
  `${name}: waiting for the proxies${records?.pointsTo.length === 0 ? ', its DNS records' : ''}${isPlain || (certificate && !order) ? '' : ' and the certificate'}`;

const lookAt = async (context: Context, names: readonly string[]): Promise<DomainInfo[]> =>
  (await context.call('GET /domains', {})).data.filter(({ name }) => names.includes(name));

const withoutHttps = (domains: DomainInfo[]): string[] =>
  domains.filter(({ state, failsHttps }) => state === 'ready' && failsHttps).map(({ name }) => name);

const watch = (
  context: Context,
  names: readonly string[],
  timeoutMs: number,
  replaces: string | null,
): Promise<DomainInfo[]> =>
  detachable(
    context,
    (progress) =>
      lookUntil(
        () => lookAt(context, names),
        (domains) => {
          const waiting = domains.filter((one) =>
            isOld(one, replaces) ? one.order !== 'refused' : one.state === 'waiting',
          );
          if (waiting.length > 0)
            progress.show([...waiting.map(waitLine), ...faultLines(waiting).map(oneLine)]);
          return waiting.length === 0;
        },
        { timeoutMs, everyMs: LOOK_MS },
      ),
    'shoal domain ls',
  );

/** Also gives HTTPS in front of the hosts a moment to work. */
export async function watchWithHttps(
  context: Context,
  names: readonly string[],
  timeoutMs: number,
): Promise<DomainInfo[]> {
  const domains = await watch(context, names, timeoutMs, null);
  const hasHttps = (all: DomainInfo[]): boolean => withoutHttps(all).length === 0;
  const grace = { timeoutMs: Math.min(timeoutMs, HTTPS_GRACE_MS), everyMs: LOOK_MS };
  return hasHttps(domains) ? domains : lookUntil(() => lookAt(context, names), hasHttps, grace);
}

interface Answered {
  answer: Envelope<unknown>;
  text: string;
  /** serial number of a certificate that must go */
  replaces?: string | null;
  /** the service that got the names: the command fails if it rejects them, or if HTTPS fails in front of the hosts */
  service?: string;
}

/** Prints the answer to a command, waits as long as `waitOptions` says, and returns the exit code. */
export async function untilServed(
  context: Context,
  { answer, text, replaces = null, service }: Answered,
  names: readonly string[],
  { detach, timeout }: WaitOptions,
): Promise<number> {
  if (detach || !context.json) show(context, answer, () => text);
  if (detach) return EXIT.done;
  const domains = await (service
    ? watchWithHttps(context, names, timeout)
    : watch(context, names, timeout, replaces));
  const hasHttps = !service || withoutHttps(domains).length === 0;
  const visits = service ? await visitDomains(context, service) : [];
  const ofNames = visits.filter(({ name }) => names.includes(name));
  const late = domains.filter((one) => one.state !== 'ready' || isOld(one, replaces)).map(({ name }) => name);
  if (!context.json) context.say(domainTable(domains, context.style));
  const converged = areAccepted(context, ofNames) && late.length === 0 && hasHttps;
  if (context.json) sayJson(context, { ...answer, converged, domains });
  if (!hasHttps)
    context.tell(
      `shoal: the hosts serve ${withoutHttps(domains).join(', ')}, but HTTPS fails from outside: \`shoal domain ls\` shows how to fix that`,
    );
  if (late.length > 0)
    context.tell(
      `shoal: not ${replaces === null ? 'served' : 'renewed'} yet: ${late.join(', ')}; shoal keeps trying, and \`shoal domain ls\` shows the progress`,
    );
  return converged ? EXIT.done : EXIT.failed;
}
