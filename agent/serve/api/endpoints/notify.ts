/** Endpoints for alerts and their targets. No answer contains an address. */

import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import {
  type AlertMessage,
  MAX_PAUSE_MS,
  TARGET_KINDS,
  type Target,
} from '../../../../protocol/base/contract/notify.ts';
import { FILE_NAME } from '../../../../protocol/base/formats/files.ts';
import { sameValue } from '../../../../protocol/base/wire/same.ts';
import { withFixesInDone } from '../../../../protocol/base/words/fixes.ts';
import {
  listTargets,
  notesOnTarget,
  targetWarnings,
} from '../../../../protocol/control/duties/list-targets.ts';
import { exposedTargets } from '../../../../protocol/model/objects/exposed.ts';
import { pausedUntil, pauseEndOf } from '../../../../protocol/model/objects/pauses.ts';
import { list } from '../../../../protocol/model/objects/store.ts';
import { PLAIN_NAMES } from '../../../../protocol/model/objects/type.ts';
import { alertPause } from '../../../../protocol/model/objects/types/alert-pause.ts';
import { target } from '../../../../protocol/model/objects/types/target.ts';
import { notFound } from '../../../../protocol/model/services/find.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { ApiError } from '../../../base/api-error.ts';
import { notesOn, readTarget } from '../../../drivers/notify/target.ts';
import { readBody } from '../../../features/inputs/body.ts';
import type { Answer } from '../../../loop/core.ts';
import { command, type Handlers, type Request, read } from '../../requests/handler.ts';

/** People write the secret address in place of the name, so this message does not repeat the input. */
const NO_NAME = `this is not a valid target name: ${PLAIN_NAMES.advice}`;
const name = z.string().regex(FILE_NAME, NO_NAME);
const names = z.array(name).min(1).max(100).optional();
const addBody = z.strictObject({
  url: z.string().max(2_000),
  name: name.optional(),
  kind: z.enum(TARGET_KINDS).optional(),
  to: z.array(z.string().max(254)).max(20).optional(),
  from: z.string().max(254).optional(),
  everyMs: z.number().int().min(1_000).max(86_400_000).optional(),
});
const testBody = z.strictObject({ names });
const pauseBody = z.strictObject({ names, forMs: z.number().int().min(0).max(MAX_PAUSE_MS) });

const muteBody = z.strictObject({
  name: z.string().min(1).max(600),
  forMs: z.number().int().min(0).max(MAX_PAUSE_MS),
});

const heldTargets = (request: Request) => read(request, (state) => list(state, target));

/** Returns the named targets, or all. Throws unless this host can read each of them. */
function chosen(request: Request, wanted?: string[]): { name: string; value: Target }[] {
  const all = heldTargets(request);
  const known = new Set(all.map((one) => one.name));
  const unknown = wanted?.find((one) => !known.has(one));
  if (unknown !== undefined) throw new ApiError('NOT_FOUND', notFound(target.type, unknown, known).message);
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

/** An equal target keeps its name, so that a script which runs twice does not double each message. */
function defaultName(request: Request, value: Target): string {
  const all = heldTargets(request);
  const equal = all.find((one) => sameValue(one.value, target.shape(value, '')));
  if (equal) return equal.name;
  for (let number = 1; ; number++) {
    const free = number === 1 ? value.kind : `${value.kind}-${number}`;
    if (!all.some((one) => one.name === free)) return free;
  }
}

/** A new object has a new key, so an old address in it would no longer count as exposed (rule S2). */
function refuseExposed(request: Request, { url }: Target): void {
  const exposed = read(request, exposedTargets).find(({ value }) => value?.url === url);
  if (exposed)
    throw new ApiError(
      'BAD_REQUEST',
      `${exposed.hosts.join(', ')} had access to this address before being removed from the mesh: use a new address, or if this one contains no secret, first run \`shoal notify rm ${exposed.name}\``,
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

export const notify = {
  'GET /alerts': async (request) =>
    read(request, (state) => ({
      data: listProblems(state)
        .map(withFixesInDone)
        .sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical')),
      warnings: targetWarnings(state),
    })),
  'POST /alerts/mute': (request) =>
    command(request, { command: 'mute', ...readBody(muteBody, request.body) }),
  'GET /notify': async (request) => ({ data: read(request, listTargets) }),
  'POST /notify': async (request) => {
    const { name: given, ...rest } = readBody(addBody, request.body);
    const value = readTarget(rest);
    if ('why' in value) throw new ApiError('BAD_REQUEST', value.why);
    refuseExposed(request, value);
    const name = given ?? defaultName(request, value);
    const replaced = heldTargets(request).some((one) => one.name === name);
    const answer = await command(request, { command: 'putObject', type: target.type, name, value });
    const notes = [...notesOn(value), ...read(request, (state) => notesOnTarget(state, name))];
    return { ...answer, data: { name, kind: value.kind, replaced, notes } };
  },
  'DELETE /notify/:name': async (request) => {
    const { name = '' } = request.params;
    if (!FILE_NAME.test(name)) throw new ApiError('BAD_REQUEST', NO_NAME);
    const answer = await command<{ removed: string }>(request, {
      command: 'removeObject',
      type: target.type,
      name,
    });
    if (read(request, (state) => pauseEndOf(state, name)) > 0)
      await command(request, { command: 'removeObject', type: alertPause.type, name });
    return answer;
  },
  'POST /notify/test': async (request) => {
    const targets = chosen(request, readBody(testBody, request.body ?? {}).names);
    const { deliver } = await import('../../../drivers/notify/deliver.ts');
    const results = targets.map(async ({ name, value }) => {
      const result = await deliver(value, testMessage(request.host.name, name));
      return { name, error: result.ok ? (result.warning ?? null) : result.error };
    });
    return { data: await Promise.all(results) };
  },
  'POST /notify/pause': async (request) => {
    const { names: wanted, forMs } = readBody(pauseBody, request.body);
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
          value.kind !== 'watcher' && (forMs > 0 || read(request, (state) => pausedUntil(state, name))),
      )
      .map((one) => one.name);
    const until = Date.now() + forMs;
    let answer: Answer<unknown> = { data: null };
    for (const name of names)
      answer = await command(request, {
        command: 'putObject',
        type: alertPause.type,
        name,
        value: { until },
      });
    return { ...answer, data: { names, until } };
  },
} satisfies Partial<Handlers>;
