/**
 * Delays the start of a one-off command until its client has attached, so that no output is lost (rule D13).
 */
import type { ContainerPlan } from '../../../protocol/base/engine.ts';
import {
  AWAITS_ATTACH_LABEL,
  ONE_OFF_LABEL,
  SERVICE_ID_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { until } from '../../base/waiting.ts';
import type { ExecSession, TerminalSize } from './exec.ts';

/** How long a start waits for its caller, and a caller for the start. The caller then asks again. */
const START_WAITS_MS = 20_000;
const CALLER_WAITS_MS = 1_000;
const LOOK_MS = 20;

export interface AttachedClient {
  size: TerminalSize | undefined;
  /** Gives the caller its session, once the command has started. */
  resolve(session: ExecSession): void;
  reject(error: unknown): void;
}

export interface AttachGate {
  /** See `Engine.attach`. */
  attach(service: string, size?: TerminalSize): Promise<ExecSession>;
  /** Runs `start`: with the caller if the plan asks for one, and otherwise at once with null. */
  meet<T>(
    plan: ContainerPlan,
    unwanted: () => boolean,
    start: (caller: AttachedClient | null) => Promise<T>,
  ): Promise<T>;
}

export function createAttachGate(): AttachGate {
  /** the starts that wait, by the id of their service; null until the caller has come */
  const waiting = new Map<string, AttachedClient | null>();

  async function callerOf(service: string, unwanted: () => boolean): Promise<AttachedClient> {
    waiting.set(service, null);
    await until(() => waiting.get(service) || unwanted(), { everyMs: LOOK_MS, forMs: START_WAITS_MS });
    const caller = waiting.get(service);
    waiting.delete(service);
    if (caller) return caller;
    throw new Error('no client has attached to the command');
  }

  return {
    async attach(service, size) {
      const isAwaited = () => waiting.get(service) === null;
      await until(isAwaited, { everyMs: LOOK_MS, forMs: CALLER_WAITS_MS });
      if (!isAwaited()) throw new Error('the command is not waiting for a client');
      return new Promise((resolve, reject) => waiting.set(service, { size, resolve, reject }));
    },
    async meet({ labels }, unwanted, start) {
      if (labels[ONE_OFF_LABEL] === undefined || labels[AWAITS_ATTACH_LABEL] === undefined)
        return start(null);
      const caller = await callerOf(labels[SERVICE_ID_LABEL] ?? '', unwanted);
      return start(caller).catch((error: unknown) => {
        caller.reject(error);
        throw error;
      });
    },
  };
}
