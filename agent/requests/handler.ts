/** Types of the endpoint groups: each exports one handler for each of its routes in protocol/contract/api.ts. */

import type { Envelope, Routes } from '../../protocol/contract/api.ts';
import { type ErrorCode, type Failure, failure } from '../../protocol/contract/errors.ts';
import type { Caller } from '../../protocol/contract/rights.ts';
import type { Kept } from '../../protocol/effect.ts';
import type { Command } from '../../protocol/input.ts';
import { freshness } from '../../protocol/queries/hosts.ts';
import type { State } from '../../protocol/state.ts';
import type { Host } from '../host.ts';
import type { Member } from '../member.ts';

/** An error that a handler throws. The answer is `{ error }` with the error's HTTP status. */
export class ApiError extends Error {
  readonly failure: Failure;

  constructor(code: ErrorCode, message: string) {
    super(message);
    this.failure = failure(code, message);
  }
}

export interface Request {
  params: Record<string, string>;
  query: URLSearchParams;
  /** parsed JSON, untrusted; undefined without a body */
  body: unknown;
  host: Host;
  caller: Caller;
}

export interface Answer<T> {
  data: T;
  kept?: Kept;
  notInFile?: string[];
  /** warnings of this route, beside those that every answer has */
  warnings?: string[];
}

/** Routes that stream their answer, without an envelope. */
export const STREAMS = [
  'GET /services/:service/logs',
  'GET /events',
  'GET /state',
  'GET /operations/:operation',
] as const;
export const isStream = (route: string): route is (typeof STREAMS)[number] =>
  STREAMS.some((each) => each === route);
/** Routes that run an operation (agent/operations/operation.ts), and stream its progress. */
export const OPERATIONS = [
  'POST /deploy/replace-compose',
  'POST /restore',
  'POST /stacks/:stack/restore',
  'POST /volumes/:volume/restore',
  'POST /run',
  'POST /run/:service/resume',
  'POST /backups/:name/run',
  'POST /stacks/:stack/clone',
  'POST /stacks/:stack/drill',
  'POST /hosts/:host/drain',
  'POST /volumes/:volume/move',
] as const;
export const isOperation = (route: string): route is (typeof OPERATIONS)[number] =>
  OPERATIONS.some((each) => each === route);
/** Routes that upgrade the connection. */
export const UPGRADES = [
  'POST /exec',
  'POST /copy',
  'POST /volume-data',
  'POST /volume-move',
  'POST /image-data',
] as const;
export const isUpgrade = (route: string): route is (typeof UPGRADES)[number] =>
  UPGRADES.some((each) => each === route);

export type Route = Exclude<keyof Routes, (typeof STREAMS | typeof OPERATIONS | typeof UPGRADES)[number]>;
export type Handler<R extends Route> = (request: Request) => Promise<Answer<Routes[R]['out']>>;
export type Handlers = { [R in Route]: Handler<R> };

/** Returns the member behind a request, or throws one line that says how to become a member. */
export function memberOf(request: Pick<Request, 'host'>): Member {
  const { member, notice } = request.host;
  if (member) return member;
  if (notice !== null) throw new ApiError('NOT_A_MEMBER', notice);
  throw new ApiError(
    'NOT_A_MEMBER',
    'this host is not a member of a mesh yet: run `shoal init` for the first host, `shoal join INVITE` for others',
  );
}

/** Adds to an answer how fresh it is. */
export function envelopeOf<T>(
  { host }: Pick<Request, 'host'>,
  { warnings: own = [], ...answer }: Answer<T>,
): Envelope<T> {
  const { name, member } = host;
  if (!member) return { ...answer, freshness: { host: name, hosts: [], silent: [], warnings: [] } };
  const { warnings, ...fresh } = member.loop.read(freshness);
  return { ...answer, freshness: { ...fresh, warnings: [...warnings, ...member.firewall.known(), ...own] } };
}

export const read = <T>(request: Pick<Request, 'host'>, query: (state: State) => T): T =>
  memberOf(request).loop.read(query);

/** Runs a command in the core and waits until it is acknowledged. The contract fixes the type of the answer. */
export const command = <T>(request: Pick<Request, 'host' | 'caller'>, wanted: Command): Promise<Answer<T>> =>
  commandAt(memberOf(request), { ...wanted, caller: request.caller.name });

export function commandAt<T>({ loop }: Pick<Member, 'loop'>, wanted: Command): Promise<Answer<T>> {
  return new Promise((resolve, reject) => {
    loop.command(wanted, (result) => {
      if (result.ok) resolve({ data: result.data as T, kept: result.kept });
      else reject(new ApiError(result.failure.code, result.failure.message));
    });
  });
}
