/**
 * The operation that runs a one-off command: creates its service, passes on its output, and removes the
 * service at the end.
 */

import { randomInt } from 'node:crypto';
import { z } from 'zod';
import type { OneOffProgress, OneOffResult } from '../../../protocol/base/contract/run.ts';
import { failure } from '../../../protocol/base/failures/errors.ts';
import { restrictedUser } from '../../../protocol/base/formats/rights.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { isOneOff } from '../../../protocol/model/services/parts.ts';
import { secondWriterWarning } from '../../../protocol/views/queries/second-server.ts';
import { hasFailedUpdate } from '../../../protocol/views/queries/update-outcome.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { delay, until, withTimeout } from '../../base/waiting.ts';
import type { OnProgress } from '../../between/operations/operation.ts';
import type { LocalApi, RouteRequest } from '../../between/operations/own-routes.ts';
import type { OperationFollowers, PlannedOperation } from '../../between/operations/registry.ts';
import type { ApiAnswer } from '../../loop/core.ts';
import { followServiceLog } from '../gather/follow-logs.ts';
import type { LogsContext } from '../gather/log-reader.ts';
import { validateBody } from '../inputs/body.ts';
import { requireService } from '../inputs/named-service.ts';
import { checkServiceToRun, oneOffDeployFromFile, serviceToRunShape } from './from-file.ts';
import { removeLeftoverOneOffs } from './leftovers.ts';
import { checkedAsServer, type ImageQueryContext } from './second-server.ts';
import { oneOffSpec } from './spec.ts';
import { awaitOneOffExit } from './wait.ts';

/**
 * A client whose connection broke has this long to come back. Otherwise a reset would end a migration
 * halfway.
 */
const GRACE_MS = 5_000;
const LOOK_MS = 250;

const runBody = z.strictObject({
  service: z.string().min(1),
  fromFile: serviceToRunShape.optional(),
  dryRun: z.boolean().optional(),
  entrypoint: z.array(z.string()).optional(),
  command: z.array(z.string()).optional(),
  env: z.array(z.string().regex(/^[^=]+=/, 'write NAME=value')).optional(),
  workdir: z.string().optional(),
  user: z.string().optional(),
  host: z.string().min(1).optional(),
  attach: z.strictObject({ input: z.boolean().optional(), tty: z.boolean().optional() }).optional(),
});

type PlannedRun = PlannedOperation<ApiAnswer<OneOffResult>, OneOffProgress>;

interface Run {
  routes: LocalApi;
  /** name of the one-off service */
  name: string;
  report: OnProgress<OneOffProgress>;
  cancelled: AbortSignal;
  followers: OperationFollowers<OneOffProgress>;
}

/**
 * The operation that will remove a one-off service, by the service's name. A later operation takes that duty
 * over.
 */
const removers = new Map<string, AbortController>();

const shortfall: NonNullable<PlannedRun['shortfall']> = ({ data: { exitCode } }) =>
  exitCode === 0 ? null : failure('NOT_RUNNING', `the command exited with code ${exitCode}`);

export function beginOneOffRun(
  member: LogsContext & ImageQueryContext,
  request: RouteRequest,
  routes: LocalApi,
): PlannedRun {
  const wanted = validateBody(runBody, request.body);
  const { fromFile, attach } = wanted;
  if (fromFile) checkServiceToRun(wanted.service, fromFile);
  const original = fromFile ? undefined : member.loop.read((state) => requireService(state, wanted.service));
  return {
    title: `run a one-off command for ${original?.name ?? wanted.service}`,
    isCancellable: true,
    shortfall,
    async run(report, cancelled, followers) {
      const params = { service: original?.id ?? wanted.service };
      const service = fromFile ?? (await routes.call('GET /services/:service', { params })).data;
      const host =
        wanted.host && (await routes.call('GET /hosts/:host', { params: { host: wanted.host } })).data.id;
      const settings = { ...wanted, host };
      const mark = randomInt(36 ** 3, 36 ** 4).toString(36);
      const body = fromFile
        ? oneOffDeployFromFile(fromFile, settings, mark, !restrictedUser(request.caller.user))
        : { services: [oneOffSpec(service.spec, settings, mark)] };
      const spec = await checkedAsServer(member, body.services[0]!, service.spec);
      body.services = [spec];
      if (wanted.dryRun) {
        await routes.call('POST /deploy/plan', { body });
        return { data: { exitCode: 0 } };
      }
      if (original && member.loop.read((state) => hasFailedUpdate(state, original)))
        report({ note: `this command runs in the new version of ${original.name}, whose update has failed` });
      await removeLeftoverOneOffs(routes, service.spec);
      const warning = member.loop.read((state) => secondWriterWarning(state, spec, wanted));
      if (warning !== null) report({ note: warning });
      const run = { routes, name: spec.Name, report, cancelled, followers };
      return keep(run, async (stop) => {
        const { data } = await routes.call('POST /deploy', { body });
        if (attach) report({ attachTo: spec.Name });
        const [code] = await Promise.all([
          awaitExit(run, stop),
          attach || passOutput(member, run, data[0]!.id, stop),
        ]);
        return code;
      });
    },
  };
}

/** Takes up a command whose operation the client has lost, as after a restart of the agent. */
export function resumeOneOffRun(member: LogsContext, request: RouteRequest, routes: LocalApi): PlannedRun {
  const service = member.loop.read((state) => requireService(state, request.params['service'] ?? ''));
  const { name } = service;
  if (!isOneOff(service))
    throw new ApiError(
      'BAD_REQUEST',
      `${name} is not a one-off command: use the service that POST /run returned`,
    );
  return {
    title: `wait for ${name}`,
    isCancellable: true,
    shortfall,
    run(report, cancelled, followers) {
      const run = { routes, name, report, cancelled, followers };
      return keep(run, (stop) => awaitExit(run, stop));
    },
  };
}

/** Runs `job` for as long as a client follows, and then removes the service. */
async function keep(run: Run, job: (stop: AbortSignal) => Promise<number>): Promise<ApiAnswer<OneOffResult>> {
  const { name, cancelled } = run;
  cancelled.throwIfAborted();
  const over = new AbortController();
  const stop = AbortSignal.any([cancelled, over.signal]);
  removers.get(name)?.abort(new ApiError('CANCELLED', 'another operation is now waiting for the command'));
  removers.set(name, over);
  run.report({ service: name });
  void awaitDesertion(run, stop).then(() =>
    over.abort(new ApiError('CANCELLED', 'its client has disconnected')),
  );
  try {
    return { data: { exitCode: await job(stop) } };
  } finally {
    over.abort();
    // The command outlives an agent that ends, as every container does. Its client resumes the wait.
    const isAgentEnding = cancelled.aborted && cancelled.reason.failure.code !== 'CANCELLED';
    if (removers.get(name) === over) {
      removers.delete(name);
      if (!isAgentEnding) await remove(run);
    }
  }
}

/** Resolves once no client has followed for `GRACE_MS`, or `stop` aborts. */
async function awaitDesertion({ followers }: Run, stop: AbortSignal): Promise<void> {
  for (
    let aloneMs = 0;
    aloneMs < GRACE_MS && !stop.aborted;
    aloneMs = followers.count() > 0 ? 0 : aloneMs + LOOK_MS
  )
    await delay(LOOK_MS, stop);
}

const awaitExit = ({ routes, name, report }: Run, stop: AbortSignal): Promise<number> =>
  awaitOneOffExit(routes, name, (note) => report({ note }), stop);

/**
 * Passes on the output to its last line, at the pace of the clients. Throws once `stop` aborts, even if a
 * client does not read.
 */
async function passOutput(
  member: LogsContext,
  { followers }: Run,
  id: string,
  stop: AbortSignal,
): Promise<void> {
  const query = {
    slot: null,
    hostId: null,
    tail: undefined,
    sinceMs: undefined,
    follow: true,
    untilEnd: true,
    previous: false,
    silent: new Set<string>(),
  };
  stop.throwIfAborted();
  const passed = followServiceLog(member, id, query, stop, async (log) => {
    if (await until(() => followers.count() > 0, { everyMs: LOOK_MS, signal: stop }))
      await followers.pass({ log });
  });
  await withTimeout(passed, stop);
  stop.throwIfAborted();
}

async function remove({ routes, name, report }: Run): Promise<void> {
  try {
    // Ask first: a deploy that was refused has left nothing, and the removal would be refused too.
    await routes.call('GET /services/:service', { params: { service: name } });
    await routes.call('DELETE /services/:service', { params: { service: name } });
  } catch (error) {
    if (error instanceof ApiError && error.failure.code === 'NOT_FOUND') return;
    report({
      note: `${name} could not be removed (${firstLineOf(error)}): run \`${shoalCommand('service', 'rm', name)}\``,
    });
  }
}
