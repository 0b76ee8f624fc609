/** The requests for the steps of a backup. */
import { z } from 'zod';
import { KEEP_RULES } from '../../../protocol/base/contract/backups.ts';
import { addressFault, MAX_KEPT } from '../../../protocol/base/formats/backups.ts';
import type { MeshId } from '../../../protocol/base/identity.ts';
import { isVolumeName } from '../../../protocol/rows/records/volume.ts';
import type { Log } from '../../base/system/log.ts';
import type { Asking } from '../../between/calls/ask-hosts.ts';
import type { Taker } from '../../features/images/call-image.ts';
import type { Images } from '../../features/images/open.ts';
import type { Snapshotting } from '../mirror/snapshot.ts';
import type { Locks } from '../volumes/locks.ts';
import { savedVolume } from './layout.ts';
import type { ResticHost } from './restic.ts';

/** A repository in a request of a client or of another host. */
export const repositoryBody = z.strictObject({
  to: z.string().superRefine((to, context) => {
    const fault = addressFault(to);
    if (fault !== null) context.addIssue(fault);
  }),
  password: z.string().min(1, 'the password is empty'),
  credentials: z.string().nullable().default(null),
  image: z.string().min(1).optional(),
});

export const keepBody = z.partialRecord(z.enum(KEEP_RULES), z.int().min(1).max(MAX_KEPT).optional());

export const scheduleBody = z.object({
  schedule: z.string().max(200).optional(),
  timezone: z.string().max(100).optional(),
  keep: keepBody.optional(),
  exclude: z.array(z.string().max(4_096)).max(100).optional(),
  beforeRelease: z.boolean().optional(),
});

const common = {
  run: z.object({
    name: z.string(),
    kind: z.enum(['stack', 'volume', 'mesh']),
    at: z.number(),
    mesh: z.string(),
  }),
  repository: repositoryBody,
};

const volumes = z.array(z.string().refine(isVolumeName, 'this is not a valid volume name'));
const command = z.string().optional();

export const stepBody = z.discriminatedUnion('step', [
  z.object({ ...common, step: z.literal('open'), mayInit: z.boolean(), isTrial: z.boolean().optional() }),
  z.object({
    ...common,
    step: z.literal('volumes'),
    volumes,
    commands: z.array(z.object({ container: z.string(), before: command, after: command })),
  }),
  z.object({
    ...common,
    step: z.literal('standbys'),
    volumes,
    /** the host of the volumes, and the start of the backup by its clock */
    from: z.string(),
    since: z.number(),
    waitMs: z.number(),
  }),
  z.object({
    ...common,
    step: z.literal('finish'),
    volumes: z.array(savedVolume),
    images: z.array(z.string()),
    stack: z.unknown(),
    mesh: z.unknown().optional(),
    keep: keepBody.optional(),
    supersedes: z.boolean().optional(),
    isBeforeRelease: z.boolean().optional(),
    /** the stacks to which `keep` applies too */
    stacks: z.array(z.string()).optional(),
  }),
]);

export type Step = z.infer<typeof stepBody>;
export type StepOf<Name extends Step['step']> = Extract<Step, { step: Name }>;

export type BackingUp = Asking &
  ResticHost &
  Snapshotting &
  Taker & {
    identity: { mesh: MeshId };
    images: Pick<Images, 'platforms'>;
    locks: Pick<Locks, 'backedUp'>;
    log: Log;
  };

/** The options of all commands of one step. */
export interface StepOptions {
  signal: AbortSignal;
  owner: string;
}
