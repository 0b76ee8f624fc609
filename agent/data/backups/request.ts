/** The requests for the steps of a backup. */
import { z } from 'zod';
import { KEEP_RULES } from '../../../protocol/base/contract/backups.ts';
import { MAX_RETENTION, repositoryFault } from '../../../protocol/base/formats/backups.ts';
import type { MeshId } from '../../../protocol/base/identity.ts';
import { isVolumeName } from '../../../protocol/rows/records/volume.ts';
import type { Log } from '../../base/system/log.ts';
import type { AskContext } from '../../between/calls/ask-hosts.ts';
import type { ImageLoadContext } from '../../features/images/call-image.ts';
import type { ImageManager } from '../../features/images/open.ts';
import type { SnapshotContext } from '../mirror/snapshot.ts';
import type { DataLocks } from '../volumes/locks.ts';
import { manifestVolumeShape } from './layout.ts';
import type { ResticContext } from './restic.ts';

/** A repository in a request of a client or of another host. */
export const resticRepoShape = z.strictObject({
  to: z.string().superRefine((to, context) => {
    const fault = repositoryFault(to);
    if (fault !== null) context.addIssue(fault);
  }),
  password: z.string().min(1, 'the password is empty'),
  credentials: z.string().nullable().default(null),
  image: z.string().min(1).optional(),
});

export const keepRulesShape = z.partialRecord(
  z.enum(KEEP_RULES),
  z.int().min(1).max(MAX_RETENTION).optional(),
);

export const backupSettingsShape = z.object({
  schedule: z.string().max(200).optional(),
  timezone: z.string().max(100).optional(),
  keep: keepRulesShape.optional(),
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
  repository: resticRepoShape,
  isAwaited: z.boolean().optional(),
  isBeforeRelease: z.boolean().optional(),
};

const volumes = z.array(z.string().refine(isVolumeName, 'this is not a valid volume name'));
const command = z.string().optional();

export const backupStepShape = z.discriminatedUnion('step', [
  z.object({ ...common, step: z.literal('open'), mayInit: z.boolean(), isTrial: z.boolean().optional() }),
  z.object({
    ...common,
    step: z.literal('volumes'),
    volumes,
    commands: z.array(z.object({ container: z.string(), before: command, after: command })),
    /** the asker reads `missing` in the answer */
    skipsMissing: z.boolean().optional(),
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
    volumes: z.array(manifestVolumeShape),
    absent: z.array(z.string()).optional(),
    images: z.array(z.string()),
    /** those of the images that shoal has built */
    built: z.array(z.string()).optional(),
    stack: z.unknown(),
    mesh: z.unknown().optional(),
    keep: keepRulesShape.optional(),
    supersedes: z.boolean().optional(),
    /** no other host has saved a volume of this backup */
    isOnlyHost: z.boolean().optional(),
    /** the stacks to which `keep` applies too */
    stacks: z.array(z.string()).optional(),
  }),
]);

export type BackupStep = z.infer<typeof backupStepShape>;
export type BackupStepOf<Name extends BackupStep['step']> = Extract<BackupStep, { step: Name }>;

export type BackupContext = AskContext &
  ResticContext &
  SnapshotContext &
  ImageLoadContext & {
    identity: { mesh: MeshId };
    images: Pick<ImageManager, 'platforms'>;
    locks: Pick<DataLocks, 'backedUp'>;
    log: Log;
  };

export interface BackupStepOptions {
  signal: AbortSignal;
  owner: string;
  isAwaited?: boolean | undefined;
}
