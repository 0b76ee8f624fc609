/** Waits until domains are served, and shows the progress. Ctrl-C ends only the wait. */
import type { Envelope } from '../../protocol/base/contract/api.ts';
import type { DomainInfo } from '../../protocol/base/contract/domains.ts';
import { faultLines } from '../../protocol/base/formats/domains.ts';
import { type Context, sayJson, show } from '../context.ts';
import { EXIT } from '../failure.ts';
import { oneLine } from '../output/output.ts';
import { detachable } from '../wait/detachable.ts';
import { lookUntil } from '../wait/look.ts';
import type { WaitOptions } from '../wait/settle.ts';
import { domainTable } from './table.ts';

const LOOK_MS = 500;

/** True if the domain still has the certificate with this serial number. */
const isOld = ({ certificate }: DomainInfo, replaces: string | null): boolean =>
  certificate?.serial === replaces;

const waitLine = ({ name, isPlain, certificate, order, records }: DomainInfo): string =>
  `${name}: waiting for the proxies${records?.pointsTo.length === 0 ? ', its DNS records' : ''}${isPlain || (certificate && !order) ? '' : ' and the certificate'}`;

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
        async () => (await context.call('GET /domains', {})).data.filter(({ name }) => names.includes(name)),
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

/** Prints the answer to a command, waits as long as `waitOptions` says, and returns the exit code. `replaces`: serial number of a certificate that must go. */
export async function untilServed(
  context: Context,
  { answer, text, replaces = null }: { answer: Envelope<unknown>; text: string; replaces?: string | null },
  names: readonly string[],
  { detach, timeout }: WaitOptions,
): Promise<number> {
  if (detach || !context.json) show(context, answer, () => text);
  if (detach) return EXIT.done;
  const domains = await watch(context, names, timeout, replaces);
  const late = domains.filter((one) => one.state !== 'ready' || isOld(one, replaces)).map(({ name }) => name);
  if (context.json) sayJson(context, { ...answer, converged: late.length === 0, domains });
  else context.say(domainTable(domains, context.style));
  if (late.length === 0) return EXIT.done;
  context.tell(
    `shoal: not ${replaces === null ? 'served' : 'renewed'} yet: ${late.join(', ')}; shoal keeps trying, and \`shoal domain ls\` shows the progress`,
  );
  return EXIT.failed;
}
