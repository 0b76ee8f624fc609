/** Lets an agent and its child process call each other's methods, over Node's channel between the two. */
import { firstLineOf } from '../../base/system/error-text.ts';

/**
 * The methods of an object in the other process. Arguments and results are copied as by `structuredClone`.
 */
export type RpcProxy<T> = {
  [Name in keyof T]: T[Name] extends (...args: infer Args) => infer Result
    ? (...args: Args) => Promise<Awaited<Result>>
    : never;
};

type Request = { id: number; method: string; args: unknown[] };
type Answer = { id: number; result?: unknown; error?: string };
export type RpcMessage = Request | Answer;

export interface RpcEndpoint<T> {
  remote: RpcProxy<T>;
  /** Takes a message of the other process. */
  receive(message: RpcMessage): void;
  /** Rejects all calls that wait, and all later calls, with this line. */
  end(why: string): void;
}

/**
 * `own`: the methods that the other process may call. Requests wait, in order, until this promise resolves.
 */
export function createRpcEndpoint<T>(
  send: (message: RpcMessage) => void,
  own: Promise<object>,
): RpcEndpoint<T> {
  const waiting = new Map<number, PromiseWithResolvers<unknown>>();
  let lastId = 0;
  let endedBy: string | undefined;

  async function call(method: string, args: unknown[]): Promise<unknown> {
    if (endedBy !== undefined) throw new Error(endedBy);
    const answer = Promise.withResolvers<unknown>();
    lastId += 1;
    send({ id: lastId, method, args });
    waiting.set(lastId, answer);
    return answer.promise;
  }

  async function answer({ id, method, args }: Request): Promise<void> {
    try {
      const methods = await own;
      send({ id, result: await Reflect.apply(Reflect.get(methods, method), methods, args) });
    } catch (error) {
      send({ id, error: firstLineOf(error) });
    }
  }

  // A remote object has no `then`, or `await` would take it for a promise.
  const get = (_: object, method: string | symbol): unknown =>
    typeof method === 'string' && method !== 'then' ? (...args: unknown[]) => call(method, args) : undefined;
  return {
    remote: new Proxy({}, { get }) as RpcProxy<T>,
    receive(message) {
      if ('method' in message) return void answer(message);
      const caller = waiting.get(message.id);
      waiting.delete(message.id);
      if (message.error === undefined) caller?.resolve(message.result);
      else caller?.reject(new Error(message.error));
    },
    end(why) {
      endedBy ??= why;
      for (const { reject } of waiting.values()) reject(new Error(endedBy));
      waiting.clear();
    },
  };
}
