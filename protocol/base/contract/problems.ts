/** Problems: what is wrong in the mesh now. */
import type { FailoverSubcommand } from './failovers.ts';
import type { DomainOrPortHealth } from './status.ts';

export type ProblemKind =
  | 'host-rebooting'
  | 'host-failed'
  | 'host-silent'
  | 'host-fault'
  | 'dispute'
  | 'host-too-old'
  | 'engine-down'
  | 'disk-full'
  | 'no-memory'
  | 'cut-off'
  | 'unencrypted'
  | 'proxy-fault'
  | 'overlay-fault'
  | 'behind-nat'
  | 'no-link'
  | 'large-packets'
  | 'tasks-missing'
  | 'crashing'
  | 'unhealthy'
  | 'not-listening'
  | 'outdated-files'
  | 'slow-crashes'
  | 'path-fails'
  | 'server-error'
  | 'out-of-memory'
  | 'waits-for-data'
  | 'standby-late'
  | 'long-pause'
  | 'frozen'
  | 'taken-over'
  | 'set-aside'
  | 'lost-writes'
  | 'job-failed'
  | 'job-undone'
  | 'container-replaced'
  | 'service-fault'
  | 'port-closed'
  | 'socket-refused'
  | 'update-stopped'
  | 'rolled-back'
  | 'image-check'
  | 'backup-unusable'
  | 'backup-late'
  | 'backups-pile-up'
  | 'drill-failed'
  | 'no-room'
  | 'cannot-grow'
  | 'target-fails'
  | 'certificate'
  | 'domain-fault'
  | 'public-dns'
  | 'access'
  | 'stack-expires'
  | 'requests-fail';

export interface Problem {
  /** stays the same while the problem lasts, and is the same on all hosts */
  key: string;
  /** later versions may add kinds */
  kind: ProblemKind;
  /** critical: something does not serve, or a host is lost; warning: the applications still serve */
  severity: 'critical' | 'warning';
  subject: {
    type: 'host' | 'service' | 'domain' | 'target' | 'backup' | 'drill' | 'volume' | 'stack';
    name: string;
  };
  /** what is wrong, such as `shop_web runs 1 of 3 tasks` */
  text: string;
  /** null: not known */
  cause: string | null;
  /** what shoal has done or does about it; null: nothing */
  done: string | null;
  /** the ways to end it, the best first */
  fixes?: Fix[];
  /** the command that tells more, quoted for a shell */
  command: string;
  /** the `key` of the problem that has caused this one, which has no `causedBy` itself */
  causedBy?: string;
  /** what `POST /failovers/:stack` can do about it */
  failover?: { stack: string; actions: FailoverSubcommand[] };
  /** the rollback among its fixes */
  rollback?: RollbackOffer;
  /** only for a service: the domains and published ports of its stack, if it has any */
  addresses?: DomainOrPortHealth[];
  /** Unix ms until which no alert is sent for it; absent: it is not muted */
  mutedUntil?: number;
}

/** One way to end a problem. */
export interface Fix {
  /** can be pasted into a shell as it is; null: the fix is to wait, or needs more than a command */
  command: string | null;
  /** what the command does, such as `restores the latest backup`; without a command, what you do */
  does: string;
  /** such as `all writes since 2026-03-01 14:05:09 UTC`; null: nothing */
  loses: string | null;
  /** the request that does the same as the command, if the console can send it */
  request?: FixRequest;
}

export interface FixRequest {
  route:
    | 'POST /failovers/:stack'
    | 'POST /hosts/:host/availability'
    | 'POST /services/:service/rollback'
    | 'POST /stacks/:stack/recover'
    | 'POST /stacks/:stack/restore'
    | 'POST /stacks/:stack/rollback'
    | 'POST /start'
    | 'POST /volumes/:volume/accept'
    | 'POST /volumes/:volume/restore'
    | 'POST /volumes/:volume/revert'
    | 'POST /volumes/:volume/use';
  params: Record<string, string>;
  body?: Record<string, unknown>;
}

/** The rollback that brings back the last release that worked. */
export interface RollbackOffer {
  type: 'service' | 'stack';
  name: string;
  /** the version, unless that is the default */
  to?: number;
  /** a service has the name of the stack, so the command needs `stack:NAME` */
  isAmbiguous?: true;
  /** for a stack after several failed deploys in a row, which are all taken back: the number of the first */
  firstDeploy?: number;
  /** the writes that the rollback would hide, since it mounts other volumes or folders */
  loses?: string;
}
