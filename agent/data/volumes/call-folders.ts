/**
 * The calls `folders` and `acceptReplacedFolder`: inspect the bind mounts of another host, and accept a
 * replaced folder as the operator asks (rule D25).
 */
import type { BindMountFindings } from '../../../protocol/base/engine.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import {
  flag,
  list,
  object,
  oneOf,
  optional,
  text,
  type Validator,
} from '../../../protocol/base/wire/shape.ts';
import { ApiError } from '../../base/api-error.ts';
import { isMountResponsive } from '../../base/system/mounts.ts';
import { answeredOnly, hostsNotLeft } from '../../between/calls/ask-hosts.ts';
import { queryCall } from '../../between/calls/question.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { MAX_VOLUMES_PER_CALL, type VolumeContext } from './call-volumes.ts';

const ASK_MS = 10_000;
const path = text(4_096);

const ofDeploy = object({
  paths: list(path, MAX_VOLUMES_PER_CALL),
  services: list(text(), MAX_VOLUMES_PER_CALL),
});
const onePath = object({ path, isDry: flag });

const findings: Validator<BindMountFindings> = object({
  mounts: list(object({ path, point: path, type: text(), isFile: optional(flag) }), MAX_VOLUMES_PER_CALL),
  stale: list(
    object({
      claim: text(),
      path,
      isWritten: flag,
      change: oneOf('replaced', 'accepted', 'gone', 'bare'),
    }),
    MAX_VOLUMES_PER_CALL,
  ),
  missing: optional(list(path, MAX_VOLUMES_PER_CALL)),
});

export const bindMountsCall = queryCall({
  call: 'folders',
  wanted: ofDeploy,
  answer: findings,
  here: async ({ engine }: { engine: Engine }, { paths, services }) =>
    (await engine.folders?.find(paths, services)) ?? { mounts: [], stale: [] },
});

export const acceptReplacedFolderCall = queryCall({
  call: 'acceptFolder',
  wanted: onePath,
  answer: object({ isKnown: flag, isBare: flag }),
  async here({ engine }: { engine: Engine }, { path, isDry }) {
    const book = engine.folders?.book;
    if (!book?.knows(path)) return { isKnown: false, isBare: false };
    if (!(await isMountResponsive(path))) throw new Error('its file server does not answer');
    const isBare = book.isBare(path);
    if (!isDry) book.accept(path);
    return { isKnown: true, isBare };
  },
});

/** Accepts a path on one host, or on all whose tasks have mounted it. Returns the notes for the operator. */
export async function acceptReplacedFolder(
  member: VolumeContext,
  path: string,
  only: HostId | null,
): Promise<string[]> {
  const ask = (hosts: HostId[], isDry: boolean) =>
    acceptReplacedFolderCall.ask(member, hosts, ASK_MS, { path, isDry });
  const nameOf = (host: HostId): string => calledHostOf(member, host).name;
  const asked = await ask(only === null ? hostsNotLeft(member) : [only], true);
  const found = answeredOnly(asked).filter(({ answer }) => answer.isKnown);
  const bare = found.find(({ answer }) => answer.isBare);
  if (bare && found.length > 1)
    throw new ApiError(
      'BAD_REQUEST',
      `several hosts have ${path}, and its disk is not mounted on ${nameOf(bare.host)}: choose a host with --host`,
    );
  const done = await ask(
    found.map(({ host }) => host),
    false,
  );
  const faults = (all: typeof asked): string[] =>
    all.flatMap((one) => ('reason' in one ? `${nameOf(one.host)}: ${one.reason}` : []));
  const [fault] = faults(found.length > 0 ? done : asked);
  if (fault !== undefined) throw new ApiError('UNREACHABLE', `${path} on ${fault}`);
  if (found.length === 0)
    throw new ApiError(
      'NOT_FOUND',
      `no task has mounted ${path}${only ? ` on ${nameOf(only)}` : ''}: write the path as \`shoal ps\` or the deploy shows it`,
    );
  return [
    `tasks that are waiting for this path on ${found
      .map(({ host }) => nameOf(host))
      .sort()
      .join(', ')} start now, and tasks that are already running switch to it at the next deploy`,
    ...faults(asked),
  ];
}
