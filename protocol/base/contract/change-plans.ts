/** Dry runs of single changes. Each needs the same right as its change, and changes nothing. */
import type { Finding } from './findings.ts';
import type { PlannedTask, UpdateStrategy } from './results.ts';
import type { ServiceSpecPatch } from './spec.ts';
import type { GrantRequest } from './users.ts';

export interface ChangePlanRoutes {
  /** Tells what scaling would do. */
  'POST /services/:service/scale/plan': { body: { replicas: number; version?: number }; out: ChangePlan };
  /** Tells what an update would do. */
  'POST /services/:service/update/plan': { body: ServiceSpecPatch; out: ChangePlan };
  /** Tells what the rollback of a service would do. */
  'POST /services/:service/rollback/plan': { body: { to?: number; version?: number }; out: ChangePlan };
  /** Tells what the rollback of a stack would do to its tasks. */
  'POST /stacks/:stack/rollback/plan': { body: { deploy?: number; force?: boolean }; out: ChangePlan };
  /** Tells what a stop would do. */
  'POST /stop/plan': { body: { names: string[] }; out: ChangePlan };
  /** Tells what a start would do. */
  'POST /start/plan': { body: { names: string[] }; out: ChangePlan };
  /** Tells what a manual run of a scheduled job would do. */
  'POST /jobs/:service/run/plan': { out: ChangePlan };
  /** Tells what the restart of a task would do, or that of all tasks of a service in turn. */
  'POST /tasks/:task/restart/plan': { out: ChangePlan };
  /** Tells what pausing or activating a host would do. `POST /whatif` does that for a drain. */
  'POST /hosts/:host/availability/plan': { body: { availability: 'active' | 'pause' }; out: ChangePlan };
  /** Tells which tasks would follow a volume to the host `to`. */
  'POST /volumes/:volume/move/plan': { body: { to: string }; out: ChangePlan };
  /** Tells which tasks would start once a lost volume is restored. It reads no backup. */
  'POST /volumes/:volume/restore/plan': { body: { host?: string | undefined }; out: ChangePlan };
  /** Tells what a drain with data would do to the host's tasks and volumes. */
  'POST /hosts/:host/drain/plan': { out: ChangePlan };
  /** Tells what a backup would save now. It opens no repository. */
  'POST /backups/:name/run/plan': { out: ChangePlan };
  /** Tells what the removal of a user would do. */
  'POST /users/:name/remove/plan': { out: ChangePlan };
  /** Tells what ending grants would do. */
  'POST /grants/revoke/plan': { body: GrantRequest; out: ChangePlan };
  /** Tells what the removal of invites would do. */
  'POST /invites/remove/plan': { body: { invites: string[] }; out: ChangePlan };
}

export interface ChangePlan {
  /** the services that the change concerns */
  services: ServiceChangePlan[];
  /** remarks, and with the level `ask` what the change needs consent for */
  findings: Finding[];
  /** only for an activated host: the services whose tasks may move there to even out the hosts */
  mayRebalance?: string[];
  /** what the change does to other things than tasks */
  results?: PlannedResult[];
}

export interface PlannedResult {
  text: string;
  /** a part of the change will fail */
  hurts?: boolean;
}

export interface ServiceChangePlan {
  service: string;
  tasks: PlannedTask[];
  /** how the tasks with the action `replace` are replaced */
  replacement: UpdateStrategy;
  /** false if the tasks only restart or move */
  isNewVersion: boolean;
  /** the number of tasks that serve now, and the fewest of them that serve during the change */
  serving: { now: number; least: number };
  hasHealthCheck: boolean;
  /** why the service has no tasks after the change, although it has replicas */
  idle: 'stopped' | 'scheduled' | null;
  /** what becomes of a job's run that is in progress; null: there is none */
  run: 'finishes' | 'stops' | null;
  isJob: boolean;
  /**
   * only if they change: the replicas that the service has whenever it runs, and their limit with autoscale
   */
  replicas?: { count: number; min?: number | undefined; max?: number | undefined };
  /** the volumes that the service no longer mounts */
  unmounted: string[];
}
