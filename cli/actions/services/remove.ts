import type { ApiEnvelope } from '../../../protocol/base/contract/api.ts';
import type { RemovalResult } from '../../../protocol/base/contract/stacks.ts';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { isOfKind } from '../../base/failure.ts';
import { createConsent } from '../../connection/consent.ts';
import { type Context, show } from '../../connection/context.ts';

const domainLines = ({ domains = [] }: RemovalResult): string[] =>
  domains.map(({ domain, accessRule }) => {
    const rule = accessRule === null ? '' : `, which had the access rule ${accessRule}`;
    return `removed the domain ${domain}${rule}: after the next deploy, run \`shoal domain add\` again`;
  });

const text = (removal: RemovalResult): string => {
  const { removed, volumes = [], outside = [], notes = [] } = removal;
  if (removed.length === 0) return 'nothing to remove';
  const folders = volumes.filter((name) => isBindPath(name) || outside.includes(name));
  const named = volumes.filter((name) => !folders.includes(name));
  const them = named.length === 1 ? 'it' : 'them';
  return [
    `removed ${removed.join(', ')}`,
    `${removed.length === 1 ? 'its' : 'their'} history is gone too`,
    ...domainLines(removal),
    ...(named.length > 0
      ? [
          `kept the data in ${named.join(', ')}: \`${shoalCommand('volume', 'rm', ...named)}\` deletes ${them}`,
        ]
      : []),
    ...(folders.length > 0 ? [`kept the files in ${folders.join(', ')}: shoal never deletes a folder`] : []),
    ...notes,
  ].join('\n');
};

/** Long, since the agent waits for dependent services and for writers of data, each for its grace period. */
export const REMOVAL_TIMEOUT_MS = 3_600_000;

export const removeStack = async (context: Context, stack: string, yes?: boolean): Promise<void> => {
  const answer = await createConsent(context, yes).send((confirm) =>
    context.call('DELETE /stacks/:stack', {
      params: { stack },
      query: { confirm },
      deadlineMs: REMOVAL_TIMEOUT_MS,
    }),
  );
  show(context, answer, text);
};

function joined(all: RemovalResult[]): RemovalResult {
  const domains = all.flatMap((one) => one.domains ?? []);
  const notes = all.flatMap((one) => one.notes ?? []);
  const findings = all.flatMap((one) => one.findings ?? []);
  return {
    removed: all.flatMap((one) => one.removed),
    volumes: all.flatMap((one) => one.volumes ?? []),
    outside: all.flatMap((one) => one.outside ?? []),
    ...(domains.length > 0 && { domains }),
    ...(notes.length > 0 && { notes }),
    ...(findings.length > 0 && { findings }),
  };
}

const leavesSidecar = (error: unknown): boolean =>
  isOfKind(error, 'unconfirmed') && (error.findings ?? []).some(({ kind }) => kind === 'start-order');

export const removeServices = async (
  context: Context,
  services: readonly string[],
  yes?: boolean,
): Promise<void> => {
  const consent = createConsent(context, yes);
  const removals: RemovalResult[] = [];
  let last: ApiEnvelope<RemovalResult> | undefined;
  const left = [...services];
  /** Passes over services that would leave a sidecar behind, since the sidecar may come later in the list. */
  async function removeNext(confirm: string | undefined, at = 0): Promise<ApiEnvelope<RemovalResult>> {
    try {
      const answer = await context.call('DELETE /services/:service', {
        params: { service: left[at]! },
        query: { confirm },
        deadlineMs: REMOVAL_TIMEOUT_MS,
      });
      left.splice(at, 1);
      return answer;
    } catch (error) {
      if (!leavesSidecar(error) || at === left.length - 1) throw error;
      return removeNext(confirm, at + 1);
    }
  }
  try {
    while (left.length > 0) {
      last = await consent.send(removeNext);
      removals.push(last.data);
    }
  } catch (error) {
    // Name the services that were removed before the failure.
    if (last) context.tell(text(joined(removals)));
    throw error;
  }
  if (last) show(context, { ...last, data: joined(removals) }, text);
};
