/** The call `failedOutput`: the last lines of a service's failed container, from whatever host (rule C95). */

import { taskName } from '../../../protocol/auction/slots/task-name.ts';
import type { FailedOutput, FailedOutputQuery } from '../../../protocol/base/contract/streams.ts';
import { splitClaimId } from '../../../protocol/base/slot.ts';
import { elideMiddle } from '../../../protocol/base/text/shorten.ts';
import { flag, integer, list, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { hostName, hostState, knownHosts } from '../../../protocol/membership/verdict/view.ts';
import { isAfterRun, lastEndedRun } from '../../../protocol/views/queries/container-runs.ts';
import { BLAME, ownFailedContainer } from '../../../protocol/views/queries/failed-container.ts';
import { withTimeout } from '../../base/waiting.ts';
import { type AskContext, answeredOnly } from '../../between/calls/ask-hosts.ts';
import { queryCall } from '../../between/calls/question.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { plainText } from '../../drivers/engine/last-words.ts';
import { maskOfClaim } from '../../drivers/engine/masking.ts';
import { joinLogPieces } from './whole-lines.ts';

export interface FailedOutputContext extends AskContext {
  engine: Pick<Engine, 'logs'>;
}

const MAX_LINES = 20;
const MAX_LINES_OF_TWO_RUNS = 1_000;
const MAX_CHARACTERS = 1_000;
/** The command has its result already, so a slow host only costs it these lines. */
const ASK_MS = 3_000;

type Wanted = FailedOutputQuery & { service: string };
type Own = Omit<FailedOutput, 'host'> & { blame: number };
type Parts = Pick<FailedOutputContext, 'loop' | 'engine'>;

/** The values are replaced here, so they never leave the container's host. */
async function ownFailedOutput({ loop, engine }: Parts, { service, ...query }: Wanted): Promise<Own> {
  const found = loop.read((state) => ownFailedContainer(state, service, query));
  const mask = found && loop.read((state) => maskOfClaim(state, found.container.claim));
  if (!found || !mask) return { task: '', lines: [], blame: BLAME.none };
  const { name, claim, state: shown } = found.container;
  // A container that has crashed may run again by now.
  const isOfPresentRun = shown === 'exited' || found.blame !== BLAME.crashed;
  const run = loop.read((state) => lastEndedRun(state, state.self, name, isOfPresentRun));
  const tail = isOfPresentRun ? MAX_LINES : MAX_LINES_OF_TWO_RUNS;
  const options = { follow: false, tail, sinceMs: run?.sinceMs, signal: AbortSignal.timeout(ASK_MS) };
  const all = await Array.fromAsync(joinLogPieces(engine.logs(name, options)));
  const read = all.filter(({ at }) => !isAfterRun(run, Date.parse(at)));
  const lines = read.slice(-MAX_LINES).map(({ line }) => elideMiddle(mask(plainText(line)), MAX_CHARACTERS));
  return { task: loop.read((state) => taskName(state, splitClaimId(claim).slot)), lines, blame: found.blame };
}

export const failedOutputCall = queryCall<Parts, Wanted, Own>({
  call: 'failedOutput',
  wanted: object({ service: text(200), ofUpdate: optional(flag), withinMs: optional(integer()) }),
  answer: object({ task: text(400), lines: list(text(4 * MAX_CHARACTERS), MAX_LINES), blame: integer() }),
  here: ownFailedOutput,
});

/** Asks all hosts, since the claims of a release that was rolled back may be gone. */
export async function askFailedOutput(
  member: FailedOutputContext,
  wanted: Wanted,
): Promise<FailedOutput | null> {
  const hosts = member.loop.read((state) =>
    knownHosts(state).filter((host) => host === state.self || hostState(state, host) === 'alive'),
  );
  // Add a fixed timeout, since the call's own timeout grows for slow hosts.
  const asked = hosts.map((host) =>
    withTimeout(failedOutputCall.ask(member, [host], ASK_MS, wanted, { isOptional: true }), ASK_MS).catch(
      () => [],
    ),
  );
  const [best] = answeredOnly((await Promise.all(asked)).flat()).sort(
    (a, b) => b.answer.blame - a.answer.blame,
  );
  if (!best?.answer.lines.some((line) => line !== '')) return null;
  const { task, lines } = best.answer;
  return { task, host: member.loop.read((state) => hostName(state, best.host)), lines };
}
