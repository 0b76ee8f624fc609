/** The keys under `deploy` and the maps in it. */
import type { ResourceAmount, UpdateConfig } from '../../../protocol/base/contract/spec.ts';
import type { DeployDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import {
  readBytes,
  readChoice,
  readCount,
  readList,
  readNanoCpus,
  readNanos,
  readParsed,
  type Scope,
} from '../read/values.ts';
import { readConstraint, readPreference } from './constraint.ts';
import { readReservedDevices } from './devices.ts';
import { field, honoured, type Keys, readKeys, refused } from './key.ts';
import { readServiceLabels } from './labels.ts';
import { RESTART_POLICY } from './restart.ts';

const AMOUNT_KEYS: Keys<ResourceAmount> = {
  cpus: field('NanoCPUs', readNanoCpus),
  memory: field('MemoryBytes', readBytes),
};

export const LIMIT_KEYS: Keys<ResourceAmount> = {
  ...AMOUNT_KEYS,
  pids: field('Pids', readCount),
};

export const RESERVATION_KEYS: Keys<ResourceAmount> = {
  ...AMOUNT_KEYS,
  devices: field('devices', readReservedDevices),
  generic_resources: refused('use a constraint on a host label'),
};

type Resources = NonNullable<DeployDraft['resources']>;

export const RESOURCE_KEYS: Keys<Resources> = {
  limits: honoured((value, draft, scope) => {
    draft.limits = {};
    readKeys(LIMIT_KEYS, value, draft.limits, scope);
  }),
  reservations: honoured((value, draft, scope) => {
    draft.reservations = {};
    readKeys(RESERVATION_KEYS, value, draft.reservations, scope);
  }),
};

type Placement = NonNullable<DeployDraft['placement']>;

export const PLACEMENT_KEYS: Keys<Placement> = {
  constraints: field('constraints', (value, scope) => readList(value, scope, 'constraints', readConstraint)),
  max_replicas_per_node: field('maxReplicas', readCount),
  preferences: field('spreadOver', (value, scope) => readList(value, scope, 'preferences', readPreference)),
};

const readShare = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'a ratio from 0 to 1, such as 0.3', (text) =>
    /^(0|1|[01]?\.\d+)$/.test(text) && Number(text) <= 1 ? Number(text) : undefined,
  );

const COMMON: Keys<UpdateConfig> = {
  delay: field('Delay', readNanos),
  max_failure_ratio: field('MaxFailureRatio', readShare),
  monitor: field('Monitor', readNanos),
  order: field('Order', (value, scope) => readChoice(value, scope, ['stop-first', 'start-first'])),
  parallelism: field('Parallelism', readCount),
};

export const UPDATE_KEYS: Keys<UpdateConfig> = {
  ...COMMON,
  failure_action: field('FailureAction', (value, scope) =>
    readChoice(value, scope, ['pause', 'continue', 'rollback']),
  ),
};

export const ROLLBACK_KEYS: Keys<UpdateConfig> = {
  ...COMMON,
  failure_action: field('FailureAction', (value, scope) => readChoice(value, scope, ['pause', 'continue'])),
};

/** Reads `deploy.update_config` and `deploy.rollback_config`. */
const readUpdates =
  (keys: Keys<UpdateConfig>) =>
  (value: Value, scope: Scope): UpdateConfig => {
    const draft: UpdateConfig = {};
    readKeys(keys, value, draft, scope);
    return draft;
  };

export const DEPLOY_KEYS: Keys<DeployDraft> = {
  endpoint_mode: field('endpointMode', (value, scope) => readChoice(value, scope, ['vip', 'dnsrr'])),
  labels: field('labels', readServiceLabels),
  mode: field('mode', (value, scope) =>
    readChoice(value, scope, ['replicated', 'global', 'replicated-job', 'global-job']),
  ),
  placement: honoured((value, draft, scope) => {
    draft.placement = {};
    readKeys(PLACEMENT_KEYS, value, draft.placement, scope);
  }),
  replicas: honoured((value, draft, scope) => {
    const count = readCount(value, scope);
    if (count !== undefined) draft.replicas = { count, at: value.at };
  }),
  resources: honoured((value, draft, scope) => {
    draft.resources = {};
    readKeys(RESOURCE_KEYS, value, draft.resources, scope);
  }),
  restart_policy: RESTART_POLICY,
  rollback_config: field('rollback', readUpdates(ROLLBACK_KEYS)),
  update_config: field('update', readUpdates(UPDATE_KEYS)),
};
