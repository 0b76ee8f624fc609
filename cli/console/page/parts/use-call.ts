/** Calls a route for a component. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ApiRoutes } from '../../../../protocol/base/contract/api.ts';
import { type CallRoute, call, type InputOf } from '../connection/index.ts';
import { isLive } from '../frame/view.ts';

interface Answer<T> {
  data?: T | undefined;
  error?: Error | undefined;
}

/**
 * Calls again when `input` or `deps` change, and when the link returns. The last data stays meanwhile, unless
 * `input` has changed. With null as `input` nothing is called.
 */
export function useCall<R extends CallRoute>(
  route: R,
  input: InputOf<R> | null,
  deps: readonly unknown[] = [],
): Answer<ApiRoutes[R]['out']> & { isLoading: boolean; reload: () => void } {
  const asked = JSON.stringify([route, input]);
  const [answer, setAnswer] = useState<Answer<ApiRoutes[R]['out']> & { asked?: string }>({});
  const [isLoading, setLoading] = useState(input !== null);
  const [round, setRound] = useState(0);
  const calls = useRef({ asked, sent: 0, shown: 0 }).current;
  calls.asked = asked;
  const { data, error } = answer.asked === asked ? answer : ({} as typeof answer);
  useEffect(() => {
    const isNeeded = input !== null && (isLive.value || data === undefined);
    setLoading(isNeeded);
    if (!isNeeded) return undefined;
    const number = ++calls.sent;
    let isCurrent = true;
    // The data of an earlier call counts too, since a busy agent may never answer before the next call.
    const take = (next: typeof answer) => {
      if (asked !== calls.asked || number < calls.shown) return;
      calls.shown = number;
      setAnswer({ ...next, asked });
      if (isCurrent) setLoading(false);
    };
    call(route, input).then(
      (envelope) => take({ data: envelope.data }),
      (failure) => isCurrent && take({ error: failure }),
    );
    return () => {
      isCurrent = false;
    };
  }, [asked, round, isLive.value, ...deps]);
  return {
    data,
    error,
    isLoading: isLoading || (input !== null && answer.asked !== asked),
    reload: () => setRound((last) => last + 1),
  };
}
