/**
 * Wraps an engine so that a container gets its stop signal only once no host's kernel leads new connections
 * to it (rule C13).
 */
import type { IpBlock } from '../../protocol/base/addresses/range.ts';
import { integer, list, object, text } from '../../protocol/base/wire/shape.ts';
import {
  recheckDelayedStop,
  routeWithdrawalFor,
  type StopContainerOp,
} from '../../protocol/reconcile/containers/withdrawal.ts';
import { settledWithin, until } from '../base/waiting.ts';
import type { AskContext, HostAnswer } from '../between/calls/ask-hosts.ts';
import { queryCall } from '../between/calls/question.ts';
import type { Engine } from '../drivers/engine/engine.ts';
import type { OverlayDriver } from '../drivers/network/network.ts';

const ANSWER_MS = 2_000;
const AGAIN_MS = 250;
const BLOCK_SIZE = 256;

interface Leading {
  network: Pick<OverlayDriver, 'inService'> | null;
}

export const servingAddressesCall = queryCall({
  call: 'inService',
  wanted: object({ block: integer() }),
  key: 'addresses',
  answer: list(text(15), BLOCK_SIZE),
  here: async ({ network }: Leading, { block }: { block: IpBlock }) => network?.inService(block) ?? [],
});

/** `started` returns undefined until all parts of the agent run. */
export function withTrafficWithdrawal<E extends Pick<Engine, 'perform'>>(
  engine: E,
  started: () => (AskContext & Leading) | undefined,
): E {
  /** Containers that stop together share one question to each host. */
  let asking: Promise<HostAnswer<string[]>[]> | null = null;

  async function isWithdrawn(member: AskContext & Leading, stop: StopContainerOp): Promise<boolean> {
    const withdrawal = member.loop.read((state) => routeWithdrawalFor(state, stop));
    if (!withdrawal) return true;
    const { address, block, hosts } = withdrawal;
    asking ??= servingAddressesCall.ask(member, hosts, ANSWER_MS, { block }).finally(() => {
      asking = null;
    });
    return (await asking).every((one) => 'answer' in one && !one.answer.includes(address));
  }

  async function stopOnceWithdrawn(member: AskContext & Leading, stop: StopContainerOp): Promise<void> {
    const forMs = member.loop.read(({ config }) => config.tunables.slowHostMs);
    const withdrawn = until(() => isWithdrawn(member, stop), { everyMs: AGAIN_MS, forMs, ref: false });
    await settledWithin(withdrawn, forMs, { ref: false });
    const due = member.loop.read((state) => recheckDelayedStop(state, stop));
    if (due) engine.perform(due);
  }

  const perform: Engine['perform'] = (op) => {
    const member = started();
    if (op.op === 'stop' && member?.loop.read((state) => routeWithdrawalFor(state, op)))
      void stopOnceWithdrawn(member, op);
    else engine.perform(op);
  };
  return { ...engine, perform };
}
