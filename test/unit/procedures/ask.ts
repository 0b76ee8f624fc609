/** A client of an agent's routes, without HTTP. */

import { firstLineOf } from '../../../agent/base/system/error-text.ts';
import { API_HANDLERS, OPERATION_HANDLERS } from '../../../agent/serve/api/endpoints/index.ts';
import type { OperationLine } from '../../../protocol/base/contract/operations.ts';
import type { User } from '../../../protocol/base/contract/rights.ts';
import { enter } from './fakes/life.ts';
import { type Bed, type Machine, play } from './mesh.ts';

export interface Order {
  route: keyof typeof API_HANDLERS | keyof typeof OPERATION_HANDLERS;
  params?: Record<string, string>;
  query?: Record<string, string>;
  body?: object;
  /** absent: an admin */
  user?: User | undefined;
}

export interface Asked {
  /** null while there is no answer; `lost`: the agent that took the order has died */
  end(): 'done' | 'failed' | 'lost' | null;
  /** the failure, and all notes */
  said: string[];
  /** the lines that an operation prints as it goes */
  messages?: string[];
  data?: unknown;
  plannedAt?: number;
  /** the kind of the failure */
  kind?: string | undefined;
  /** null: the order cannot be cancelled */
  cancel: (() => void) | null;
}

/** These orders name their harm, and the operator of these tests says yes to their question. */
const MEANT: Order['route'][] = [
  'POST /volumes/:volume/use',
  'POST /volumes/:volume/revert',
  'POST /hosts/:host/drain',
  'POST /services/:service/rollback',
];

export function ask(
  { life, member, host }: Machine,
  { route, params = {}, query, body, user }: Order,
): Asked {
  let end: 'done' | 'failed' | null = null;
  const asked: Asked = { end: () => end ?? (life.isDead ? 'lost' : null), said: [], cancel: null };
  const caller = { name: null, right: user?.role ?? 'admin', user };
  const own = { name: host.name, member, keyFiles: () => null };
  const search = new URLSearchParams({ ...(MEANT.includes(route) && { confirm: 'all' }), ...query });
  const request = { host: own, params, body, caller, query: search };
  async function hear(written: object): Promise<void> {
    const line = written as OperationLine<unknown>;
    if (life.isDead) return;
    if ('result' in line) asked.data = Object(line.result).data;
    if ('result' in line) asked.plannedAt = Object(line.result).plannedAt;
    if ('error' in line) asked.kind = line.error.kind;
    if ('message' in line) asked.messages = [...(asked.messages ?? []), line.message];
    if ('note' in line) asked.said.push(line.note);
    if ('error' in line) asked.said.push(line.error.message);
    if ('error' in line || 'result' in line) end = 'error' in line ? 'failed' : 'done';
  }
  async function send(): Promise<void> {
    if (route in API_HANDLERS) return hear({ result: await Reflect.get(API_HANDLERS, route)(request) });
    const planned = Reflect.get(OPERATION_HANDLERS, route)(request);
    const id = member.operations.begin(planned, null);
    if (planned.isCancellable) asked.cancel = () => enter(life, () => member.operations.cancel(id));
    await member.operations.follow(id)(hear, new AbortController().signal);
  }
  enter(life, () =>
    send().catch((error) => hear({ error: { ...error.failure, message: firstLineOf(error) } })),
  );
  return asked;
}

/** Gives an order, and throws unless it succeeds. Returns the data of its answer. */
export async function carryOut<T = unknown>(bed: Bed, machine: Machine, order: Order): Promise<T> {
  const asked = ask(machine, order);
  const { end, said } = asked;
  await play(bed, 120_000, end);
  if (end() !== 'done') throw new Error(`${order.route} has ${end() ?? 'not ended'}: ${said.join('; ')}`);
  return asked.data as T;
}
