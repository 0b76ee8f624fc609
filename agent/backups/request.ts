/** The requests for the steps of a backup. */
import { z } from 'zod';
import { KEEP_RULES } from '../../protocol/contract/backups.ts';
import { isVolumeName } from '../../protocol/records/volume.ts';
import { savedVolume } from './layout.ts';

const common = {
  run: z.object({ name: z.string(), kind: z.enum(['stack', 'volume']), at: z.number(), mesh: z.string() }),
  repository: z.object({
    to: z.string(),
    password: z.string(),
    credentials: z.string().nullable(),
    image: z.string().optional(),
  }),
};

const command = z.string().optional();

export const stepBody = z.discriminatedUnion('step', [
  z.object({ ...common, step: z.literal('open'), mayInit: z.boolean() }),
  z.object({
    ...common,
    step: z.literal('volumes'),
    volumes: z.array(z.string().refine(isVolumeName, 'this is no name of a volume')),
    commands: z.array(z.object({ container: z.string(), before: command, after: command })),
  }),
  z.object({
    ...common,
    step: z.literal('finish'),
    volumes: z.array(savedVolume),
    images: z.array(z.string()),
    stack: z.unknown(),
    keep: z.partialRecord(z.enum(KEEP_RULES), z.number().optional()).optional(),
  }),
]);

export type Step = z.infer<typeof stepBody>;
export type StepOf<Name extends Step['step']> = Extract<Step, { step: Name }>;

/** The options of all commands of one step. */
export interface StepOptions {
  signal: AbortSignal;
  owner: string;
}
