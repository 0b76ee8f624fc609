/**
 * Makes the images of a replacement present on the hosts that will run them, while the Compose project still
 * serves.
 */

import { pullOpOf } from '../../../protocol/auction/images/pull.ts';
import type { ProgressRow } from '../../../protocol/base/contract/operations.ts';
import { withoutDigest } from '../../../protocol/base/formats/image-name.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { DEFAULT_WAIT_TIMEOUT_MS, type WaitLimits } from '../../../protocol/base/wait/waiting.ts';
import { pinImageDigest } from '../../../protocol/control/commands/deploy/pin.ts';
import type { ComposeReplacePlan } from '../../../protocol/control/commands/deploy/replace-compose.ts';
import { findHost, isFailure, serviceNamed } from '../../../protocol/model/services/find.ts';
import { specsChangedBy } from '../../../protocol/model/volumes/search.ts';
import { ApiError } from '../../base/api-error.ts';
import { MAX_TIMER_MS } from '../../base/waiting.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import type { OnProgress } from '../../between/operations/operation.ts';
import { type ImagePull, type PreparedImage, prepareImageOn } from '../../features/images/prepare.ts';
import type { ComposeReplaceContext } from './journal.ts';

/**
 * Throws a one-line error if a host cannot get an image, or if no bytes move for `DEFAULT_WAIT_TIMEOUT_MS` or
 * a longer `timeoutMs`.
 */
export async function prefetchStackImages(
  member: ComposeReplaceContext,
  plan: ComposeReplacePlan,
  { timeoutMs = 0 }: WaitLimits,
  report: OnProgress,
): Promise<void> {
  const { command, services } = plan;
  const needed = member.loop.read((state) =>
    specsChangedBy(state, command).flatMap((given) => {
      const { spec } = pinImageDigest(state, serviceNamed(state, given.Name), given, command.tags ?? {});
      const tasks = services.find(({ service }) => service === spec.Name)?.tasks ?? [];
      const hosts = [...new Set(tasks.flatMap(({ to }) => to ?? []))].map((name) => findHost(state, name));
      return hosts.flatMap((host) =>
        isFailure(host) ? [] : { name: spec.Name, host, pull: pullOpOf(spec) },
      );
    }),
  );
  const begun = new Map<string, Promise<Partial<PreparedImage>>>();
  const pulls = watchPulls(member, Math.max(timeoutMs, DEFAULT_WAIT_TIMEOUT_MS), report);
  const all = Promise.all(
    needed.map(async ({ name, host, pull }) => {
      const key = JSON.stringify([host, pull]);
      if (!begun.has(key)) begun.set(key, pulls.prepare(host, pull));
      const image = await begun.get(key);
      if (image && host === member.identity.host) compare(plan, name, image, report);
    }),
  );
  await Promise.race([all, pulls.stalled]).finally(pulls.end);
}

/** Reports the bytes of all pulls as one table. `stalled` rejects when none has moved for `stallMs`. */
function watchPulls(member: ComposeReplaceContext, stallMs: number, report: OnProgress) {
  const rows: ProgressRow[] = [];
  const lineOf = ({ name, host, detail, state }: ProgressRow): string =>
    `${name} on ${host}: ${detail ?? state}`;
  const { promise: stalled, reject } = Promise.withResolvers<never>();
  let isOver = false;
  const timer = setTimeout(
    () => {
      const open = rows.filter(({ kind }) => kind === 'wait').map(lineOf);
      const message = `no image data arrived for ${stallMs / 1000} s, so nothing was stopped (${open.join('; ')})`;
      reject(new ApiError('NOT_RUNNING', message));
    },
    Math.min(stallMs, MAX_TIMER_MS),
  );
  async function prepare(host: HostId, pull: ImagePull): Promise<Partial<PreparedImage>> {
    const about = { name: withoutDigest(pull.image), host: calledHostOf(member, host).name, message: null };
    const at = rows.push({ ...about, state: 'pulling', detail: null, kind: 'wait' }) - 1;
    let lastMoves = '0';
    const show = (kind: ProgressRow['kind'], [text, moves = '0']: string[]): void => {
      if (isOver) return;
      if (kind === 'done' || moves !== lastMoves) timer.refresh();
      lastMoves = moves;
      rows[at] = { ...about, state: kind === 'done' ? 'pulled' : 'pulling', detail: text || null, kind };
      report({ progress: rows.map(lineOf), rows: [...rows] });
    };
    const image = await prepareImageOn(member, host, pull, (news) =>
      'progress' in news ? show('wait', news.progress) : report(news),
    );
    show('done', []);
    return image;
  }
  const end = (): void => {
    isOver = true;
    clearTimeout(timer);
  };
  return { prepare, stalled, end };
}

/** Compares the image of a service with what its containers have under Compose. */
function compare(
  { command, containers, handovers }: ComposeReplacePlan,
  name: string,
  { id, volumes = [] }: Partial<PreparedImage>,
  report: OnProgress,
): void {
  const lost = handovers.find(
    ({ service, path, isInFile }) => service === name && !isInFile && !volumes.includes(path),
  );
  if (lost)
    throw new ApiError(
      'BAD_SPEC',
      `${name} would start without the anonymous volume at ${lost.path}, which its image does not declare: add \`volumes: [${lost.path}]\``,
    );
  const old = containers.find(
    ({ service, data }) => `${command.stack}_${service}` === name && data.length > 0,
  );
  if (old && old.imageId !== id)
    report({
      note: `${name} takes over the data of container ${old.name}, but uses a different image`,
    });
}
