/** Checks whether shoal can run a specification. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { AUTO_UPDATE_OFF, readAutoUpdateLabel } from '../../base/formats/auto-update.ts';
import { imageNameFault } from '../../base/formats/image-name.ts';
import {
  AUTO_UPDATE_LABEL,
  DONE_ON_EXIT_LABEL,
  INTERNAL_NETWORK_OPTION,
  REBALANCE_LABEL,
  RUN_ONCE_LABEL,
} from '../../base/formats/labels.ts';
import { MAX_PUBLISHED_PORTS } from '../../base/formats/ports.ts';
import { MAX_REPLICAS } from '../../base/formats/spec.ts';
import { escapeBreaks } from '../../base/text/line-breaks.ts';
import {
  dictionary,
  integer,
  list,
  object,
  oneOf,
  optional,
  plainObject,
  ShapeError,
  text,
  type Validator,
} from '../../base/wire/shape.ts';
import { parseConstraint } from './constraints/parse.ts';
import { containerOptionConflict } from './options/conflicts.ts';
import { withParsedCreateLabel } from './options/created.ts';
import { checkSpecOptions, containerOptions } from './options/index.ts';
import { isPlainObject } from './parts.ts';
import { placeholderFault } from './templates.ts';
import { unsupportedKeyFault } from './unapplied.ts';
import { rollbackConfigShape, updateConfigShape } from './update-policy.ts';

const NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,62}$/;
/** Names that DNS uses itself (rule N1). */
const RESERVED = new Set(['hosts', 'tasks']);

const anything: Validator<unknown> = (value) => value;
/** Keeps the parts of network attachments that `network/overlay/member-sets.ts` reads. */
const attachments: Validator<unknown> = (value) =>
  Array.isArray(value)
    ? value.map((one) => {
        if (!isPlainObject(one)) return undefined;
        const internal = Object(one['DriverOpts'])[INTERNAL_NETWORK_OPTION];
        return {
          Target: one['Target'],
          Aliases: one['Aliases'],
          DriverOpts: { [INTERNAL_NETWORK_OPTION]: internal },
        };
      })
    : undefined;
const amount = object({ NanoCPUs: optional(integer()), MemoryBytes: optional(integer()) });
/** All keys that the core itself applies. `options/` lists those that it passes to the engine. */
const shape = object({
  Name: text(63),
  Labels: optional(dictionary(text(4096), 200)),
  TaskTemplate: object({
    ContainerSpec: object({
      Image: text(500),
      Command: optional(list(text(32_768))),
      Args: optional(list(text(32_768))),
      Env: optional(list(text(32_768))),
      Labels: optional(dictionary(text(4096))),
    }),
    Resources: optional(object({ Limits: optional(amount), Reservations: optional(amount) })),
    RestartPolicy: optional(
      object({
        Condition: optional(oneOf('none', 'on-failure', 'any')),
        Delay: optional(integer()),
        MaxAttempts: optional(integer()),
        Window: optional(integer()),
      }),
    ),
    Placement: optional(
      object({
        Constraints: optional(list(text(500))),
        Preferences: optional(
          list(object({ Spread: optional(object({ SpreadDescriptor: text(200) })) }), 20),
        ),
        MaxReplicas: optional(integer()),
        // Docker's clients list the platforms of the image here; `control/commands/deploy/platforms.ts` reads
        // them.
        Platforms: anything,
      }),
    ),
    ForceUpdate: anything,
    Networks: attachments,
  }),
  Mode: optional(
    object({
      Replicated: optional(object({ Replicas: optional(integer(0, MAX_REPLICAS)) })),
      Global: optional(plainObject),
      ReplicatedJob: optional(
        object({
          MaxConcurrent: optional(integer(0, MAX_REPLICAS)),
          TotalCompletions: optional(integer(0, MAX_REPLICAS)),
        }),
      ),
      GlobalJob: optional(plainObject),
    }),
  ),
  Networks: attachments,
  EndpointSpec: optional(
    object({
      Ports: optional(
        list(
          object({
            Name: anything,
            Protocol: optional(oneOf('tcp', 'udp')),
            TargetPort: integer(1, 65_535),
            PublishedPort: optional(integer(0, 65_535)),
            PublishMode: optional(oneOf('host', 'ingress')),
          }),
          MAX_PUBLISHED_PORTS,
        ),
      ),
    }),
  ),
});

/**
 * Checks how the service is to be updated. Stored specifications may contain other values, which older
 * versions accepted.
 */
function readUpdatePolicy(value: unknown, known: Record<string, unknown>): void {
  const { UpdateConfig, RollbackConfig } = plainObject(value, '');
  known['UpdateConfig'] = optional(updateConfigShape)(UpdateConfig, 'UpdateConfig');
  known['RollbackConfig'] = optional(rollbackConfigShape)(RollbackConfig, 'RollbackConfig');
}

function wrongSwitch({ Labels }: ServiceSpec): string | null {
  const isWrong = (key: string): boolean => !['true', 'false', undefined].includes(Labels?.[key]);
  const key = [REBALANCE_LABEL, RUN_ONCE_LABEL, DONE_ON_EXIT_LABEL].find(isWrong);
  return key ? `label ${key}: expected true or false, found '${Labels?.[key]}'` : null;
}

function wrongUpdate({ Labels }: ServiceSpec): string | null {
  const text = Labels?.[AUTO_UPDATE_LABEL] ?? AUTO_UPDATE_OFF;
  return text === AUTO_UPDATE_OFF || readAutoUpdateLabel(text)
    ? null
    : `label ${AUTO_UPDATE_LABEL}: expected false, or settings such as every=1h,min_age=1d,with_volumes, found '${text}'`;
}

type Verdict = { spec: ServiceSpec } | { why: string };

/** Checks a new specification from a client. Returns it, or one line that says what is wrong. */
export const checkSpec = (value: unknown): Verdict =>
  judge(value, (known) => {
    const whole = withParsedCreateLabel(value as ServiceSpec);
    checkSpecOptions(whole, known);
    readUpdatePolicy(whole, known);
    return (
      wrongSwitch(whole) ??
      wrongUpdate(whole) ??
      placeholderFault((value as ServiceSpec).TaskTemplate) ??
      unsupportedKeyFault(whole, known) ??
      containerOptionConflict(containerOptions(whole))
    );
  });

/**
 * Checks a specification that was stored before, in this mesh or in a backup. Older versions accepted keys
 * that nothing applies, so such keys are no fault here.
 */
export const checkStoredSpec = (value: unknown): Verdict => judge(value, () => null);

const refuse = (why: string): Verdict => ({ why: escapeBreaks(why) });

function judge(value: unknown, more: (known: Record<string, unknown>) => string | null): Verdict {
  try {
    const known = shape(value, '');
    const why = checkNames(known.Name, known.TaskTemplate.ContainerSpec.Image);
    if (why) return refuse(why);
    const fault = coreFault(known) ?? more(known);
    return fault === null
      ? { spec: withReplicas(value as ServiceSpec) }
      : refuse(`service ${known.Name}: ${fault}`);
  } catch (error) {
    if (error instanceof ShapeError) return refuse(`service specification: ${error.message}`);
    throw error;
  }
}

function coreFault({ TaskTemplate }: ReturnType<typeof shape>): string | null {
  for (const constraint of TaskTemplate.Placement?.Constraints ?? []) {
    const parsed = parseConstraint(constraint);
    if ('why' in parsed) return parsed.why;
  }
  return null;
}

/** Docker's clients leave out `Replicas: 1`, and the stored form always has the number. */
const withReplicas = (spec: ServiceSpec): ServiceSpec =>
  spec.Mode?.Replicated && spec.Mode.Replicated.Replicas == null
    ? { ...spec, Mode: { ...spec.Mode, Replicated: { Replicas: 1 } } }
    : spec;

/** Checks the name of a new image. The image that a service already has is not checked again. */
export function specImageFault({ Name, TaskTemplate }: ServiceSpec): string | null {
  const fault = imageNameFault(TaskTemplate.ContainerSpec.Image);
  return fault && `service ${Name}: ${fault}`;
}

/**
 * True if this version can work with a specification from stored rows. Later versions may store more than
 * `checkSpec` accepts.
 */
export function isReadableSpec(value: unknown): value is ServiceSpec {
  try {
    const { Name, TaskTemplate } = shape(value, '');
    return checkNames(Name, TaskTemplate.ContainerSpec.Image) === null;
  } catch (error) {
    if (error instanceof ShapeError) return false;
    throw error;
  }
}

function checkNames(name: string, image: string): string | null {
  if (!NAME.test(name))
    return `service name '${name}': use letters, digits, '_', '.' or '-', at most 63 characters`;
  if (RESERVED.has(name) || /^\d+$/.test(name))
    return `service name '${name}' is reserved by DNS: choose another`;
  if (image === '') return `service ${name}: no image`;
  return null;
}
