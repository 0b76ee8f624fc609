import type { Finding, GuardKind } from './findings.ts';

/** Every error code of the API, with its HTTP status. */
export const ERROR_HTTP_STATUS = {
  BAD_REQUEST: 400,
  BAD_SPEC: 400,
  NOT_FOUND: 404,
  NOT_A_MEMBER: 503,
  ALREADY_A_MEMBER: 409,
  NAME_TAKEN: 409,
  STALE_VERSION: 409,
  NOT_RUNNING: 409,
  CANCELLED: 409,
  NOT_ALLOWED: 403,
  READ_ONLY: 507,
  CLOCK_OFF: 503,
  BUSY: 503,
  TIMED_OUT: 504,
  UNREACHABLE: 502,
  REGISTRY_FAILED: 502,
  INTERNAL: 500,
} as const;

export type ErrorCode = keyof typeof ERROR_HTTP_STATUS;

/** An error. `message` is one line for the user: what is wrong, where, and how to fix it. */
export interface Failure {
  code: ErrorCode;
  message: string;
  /** the guard that has refused a change, or a kind that distinguishes errors with one code */
  kind?: FailureKind;
  /** what needs a confirmation; for a plan, also everything that refuses it */
  findings?: Finding[];
}

export const FAILURE_KINDS = [
  'unknown-route',
  'unknown-key',
  'wrong-host',
  'service-stopped',
  'still-starting',
  'still-leased',
  'held-back',
  'live-host',
  'no-mirror',
  'invite-refused',
  'already-joined',
  'backup-first',
  'no-backup',
  'unconfirmed',
] as const;
export type FailureKind = (typeof FAILURE_KINDS)[number] | GuardKind;
