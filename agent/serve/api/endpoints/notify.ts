/** Endpoints for alerts and their targets. No answer contains an address. */

import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import {
  ALERT_TARGET_KINDS,
  type AlertMessage,
  type AlertTarget,
  MAX_ALERT_PAUSE_MS,
} from '../../../../protocol/base/contract/notify.ts';
import { STORED_FILE_NAME_PATTERN } from '../../../../protocol/base/formats/files.ts';
import { shoalCommand } from '../../../../protocol/base/text/shell-word.ts';
import { sameValue } from '../../../../protocol/base/wire/same.ts';
import {
  alertsReachNobodyWarnings,
  listAlertTargets,
  newAlertTargetNotes,
} from '../../../../protocol/control/duties/list-targets.ts';
import { exposedAlertTargets } from '../../../../protocol/model/objects/exposed.ts';
import { alertPauseEndOf, alertsPausedUntil } from '../../../../protocol/model/objects/pauses.ts';
import { loadObjects } from '../../../../protocol/model/objects/store.ts';
import { PLAIN_NAME_RULE } from '../../../../protocol/model/objects/type.ts';
import { alertPauseType } from '../../../../protocol/model/objects/types/alert-pause.ts';
import { alertTargetType } from '../../../../protocol/model/objects/types/target.ts';
import { notFound } from '../../../../protocol/model/services/find.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { ApiError } from '../../../base/api-error.ts';
import { alertTargetWarnings, parseAlertTarget } from '../../../drivers/notify/target.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import type { ApiAnswer } from '../../../loop/core.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';

/** People write the secret address in place of the name, so this message does not repeat the input. */
const NO_NAME = `this is not a valid target name: ${PLAIN_NAME_RULE.advice}`;
const name = z.string().regex(STORED_FILE_NAME_PATTERN, NO_NAME);
const names = z.array(name).min(1).max(100).optional();
const addBody = z.strictObject({
  url: z.string().max(2_000),
  name: name.optional(),
  kind: z.enum(ALERT_TARGET_KINDS).optional(),
  to: z.array(z.string().max(254)).max(20).optional(),
  from: z.string().max(254).optional(),
  everyMs: z.number().int().min(1_000).max(86_400_000).optional(),
});
const testBody = z.strictObject({ names });
const pauseBody = z.strictObject({ names, forMs: z.number().int().min(0).max(MAX_ALERT_PAUSE_MS) });

const muteBody = z.strictObject({
  name: z.string().min(1).max(600),
  forMs: z.number().int().min(0).max(MAX_ALERT_PAUSE_MS),
});

const heldTargets = (request: ApiRequest) =>
  readState(request, (state) => loadObjects(state, alertTargetType));

/** Returns the named targets, or all. Throws unless this host can read each of them. */
function chosen(request: ApiRequest, wanted?: string[]): { name: string; value: AlertTarget }[] {
  const all = heldTargets(request);
  const known = new Set(all.map((one) => one.name));
  const unknown = wanted?.find((one) => !known.has(one));
  if (unknown !== undefined)
    throw new ApiError('NOT_FOUND', notFound(alertTargetType.type, unknown, known).message);
  if (all.length === 0)
    throw new ApiError('NOT_FOUND', 'there are no alert targets: add one with `shoal notify add`');
  return all
    .filter((one) => wanted?.includes(one.name) ?? true)
    .map(({ name, value }) => {
      if (value) return { name, value };
      throw new ApiError(
        'NOT_ALLOWED',
        `this host has no key for the target ${name}: run the command on an operator host`,
      );
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * An equal target keeps its name and its settings, so that a script which runs twice neither doubles each
 * message nor stops a target of 0.8.
 */
const equalTarget = (request: ApiRequest, wanted: AlertTarget) =>
  heldTargets(request).find(({ value }) => sameValue(value, { ...wanted, requiresTls: value?.requiresTls }));

function freeName(request: ApiRequest, value: AlertTarget): string {
  const all = heldTargets(request);
  for (let number = 1; ; number++) {
    const free = number === 1 ? value.kind : `${value.kind}-${number}`;
    if (!all.some((one) => one.name === free)) return free;
  }
}

/** A new object has a new key, so an old address in it would no longer count as exposed (rule S2). */
function refuseExposed(request: ApiRequest, { url }: AlertTarget): void {
  const exposed = readState(request, exposedAlertTargets).find(({ value }) => value?.url === url);
  if (exposed)
    throw new ApiError(
      'BAD_REQUEST',
      `${exposed.hosts.join(', ')} had access to this address before being removed from the mesh: use a new address, or if this one contains no secret, first run \`${shoalCommand('notify', 'rm', exposed.name)}\``,
    );
}

const testMessage = (host: string, name: string): AlertMessage => ({
  id: `test-${randomUUID()}`,
  at: Date.now(),
  from: host,
  items: [
    {
      state: 'test',
      key: 'test',
      kind: 'test',
      text: `alerts reach the target ${name}`,
      cause: null,
      done: null,
      command: 'shoal alerts',
    },
  ],
});

export const alertEndpoints = {
  'GET /alerts': async (request) =>
    readState(request, (state) => ({
      data: listProblems(state).sort(
        (a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'),
      ),
      warnings: alertsReachNobodyWarnings(state),
    })),
  'POST /alerts/mute': (request) =>
    runAuthorizedCommand(request, { command: 'mute', ...validateBody(muteBody, request.body) }),
  'GET /notify': async (request) => ({ data: readState(request, listAlertTargets) }),
  'POST /notify': async (request) => {
    const { name: given, ...rest } = validateBody(addBody, request.body);
    const parsed = parseAlertTarget(rest);
    if ('why' in parsed) throw new ApiError('BAD_REQUEST', parsed.why);
    refuseExposed(request, parsed);
    const equal = equalTarget(request, parsed);
    const name = given ?? equal?.name ?? freeName(request, parsed);
    const value = (name === equal?.name && equal.value) || parsed;
    const replaced = heldTargets(request).some((one) => one.name === name);
    const answer = await runAuthorizedCommand(request, {
      command: 'putObject',
      type: alertTargetType.type,
      name,
      value,
    });
    const notes = [
      ...alertTargetWarnings(value),
      ...readState(request, (state) => newAlertTargetNotes(state, name)),
    ];
    return { ...answer, data: { name, kind: value.kind, replaced, notes } };
  },
  'DELETE /notify/:name': async (request) => {
    const { name = '' } = request.params;
    if (!STORED_FILE_NAME_PATTERN.test(name)) throw new ApiError('BAD_REQUEST', NO_NAME);
    const answer = await runAuthorizedCommand<{ removed: string }>(request, {
      command: 'removeObject',
      type: alertTargetType.type,
      name,
    });
    if (readState(request, (state) => alertPauseEndOf(state, name)) > 0)
      await runAuthorizedCommand(request, { command: 'removeObject', type: alertPauseType.type, name });
    return answer;
  },
  'POST /notify/test': async (request) => {
    const targets = chosen(request, validateBody(testBody, request.body ?? {}).names);
    const { deliverAlert: deliver } = await import('../../../drivers/notify/deliver.ts');
    const results = targets.map(async ({ name, value }) => {
      const result = await deliver(value, testMessage(request.host.name, name));
      return { name, error: result.ok ? (result.warning ?? null) : result.error };
    });
    return { data: await Promise.all(results) };
  },
  'POST /notify/pause': async (request) => {
    const { names: wanted, forMs } = validateBody(pauseBody, request.body);
    const targets = chosen(request, wanted);
    const watcher = targets.find(({ value }) => value.kind === 'watcher');
    if (wanted && watcher)
      throw new ApiError(
        'BAD_REQUEST',
        `${watcher.name} is a watcher, which raises an alarm when shoal stops pinging it: pause it in the monitoring service instead`,
      );
    const names = targets
      .filter(
        ({ name, value }) =>
          value.kind !== 'watcher' &&
          (forMs > 0 || readState(request, (state) => alertsPausedUntil(state, name))),
      )
      .map((one) => one.name);
    const until = Date.now() + forMs;
    let answer: ApiAnswer<unknown> = { data: null };
    for (const name of names)
      answer = await runAuthorizedCommand(request, {
        command: 'putObject',
        type: alertPauseType.type,
        name,
        value: { until },
      });
    return { ...answer, data: { names, until } };
  },
} satisfies Partial<ApiHandlers>;
