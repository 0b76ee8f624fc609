/** Shows a one-off command that the agent runs: its output, and its exit code even if the connection breaks in between. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Routes } from '../../protocol/base/contract/api.ts';
import type { RunRequest } from '../../protocol/base/contract/run.ts';
import type { Context } from '../context.ts';
import { CommandError, ConnectionFault } from '../failure.ts';
import { withUndo } from '../process/ending.ts';
import { logPrinter } from './log-printer.ts';
import { cancelOperation, explained, insist } from './operation.ts';
import { oneLine } from './output.ts';

/** timeout for an agent that restarts */
const RECONNECT_MS = 30_000;
const PAUSE_MS = 500;

interface Seen {
  /** id of the agent's operation; null if none has begun */
  operation: PromiseWithResolvers<string | null>;
  /** name of the one-off service */
  service?: string;
  heardAt: number;
  /** reasons why parts of the output may be missing */
  faults: string[];
  /** the agent has ended the operation, and has removed the service */
  isOver: boolean;
}

const isLost = (error: unknown): error is CommandError =>
  error instanceof CommandError && (error.code === 'UNREACHABLE' || error.code === 'TIMED_OUT');

/** Prints the lines, and returns the exit code. */
async function print(
  context: Context,
  lines: AsyncIterable<Routes['POST /run']['out']>,
  seen: Seen,
): Promise<number> {
  const printLog = logPrinter(context);
  try {
    for await (const line of lines) {
      if ('operation' in line) seen.operation.resolve(line.operation.id);
      if ('service' in line) seen.service = line.service;
      if ('note' in line) context.tell(`shoal: ${oneLine(line.note)}`);
      if ('log' in line && line.log.stream === 'shoal' && !context.json)
        seen.faults.push(oneLine(line.log.line));
      else if ('log' in line) await printLog(line.log);
      seen.heardAt = performance.now();
      if (!('result' in line)) continue;
      seen.isOver = true;
      for (const fault of seen.faults) context.tell(`shoal: ${fault}`);
      return line.result.data.exitCode;
    }
    throw new ConnectionFault({ code: 'UNREACHABLE', message: 'the agent has closed the connection' });
  } catch (error) {
    seen.isOver = error instanceof CommandError && !isLost(error);
    throw error instanceof CommandError ? explained(error, null) : error;
  } finally {
    seen.operation.resolve(null);
  }
}

/** Asks for the end of a command whose connection broke, since its container runs on while the agent restarts. */
async function resume(context: Context, service: string, seen: Seen, broken: CommandError): Promise<number> {
  seen.faults.push(`the output is not complete: ${broken.message}`);
  for (;;) {
    await sleep(PAUSE_MS);
    try {
      return await print(
        context,
        context.operation('POST /run/:service/resume', { params: { service } }),
        seen,
      );
    } catch (error) {
      if (error instanceof CommandError && error.code === 'NOT_FOUND')
        throw new CommandError({
          ...broken,
          message: `the exit code of the command is not known: ${broken.message}`,
        });
      if (!isLost(error) || performance.now() - seen.heardAt > RECONNECT_MS) throw error;
    }
  }
}

/** Cancels the operation, and returns once the service is gone. */
async function cancel(context: Context, seen: Seen): Promise<void> {
  const operation = await seen.operation.promise;
  if (operation === null || seen.isOver) return;
  try {
    await cancelOperation(context, operation);
    // An agent that has restarted no longer knows the operation.
    const { service } = seen;
    if (service) await insist(() => context.call('DELETE /services/:service', { params: { service } }));
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const name = seen.service;
    if (name)
      context.tell(
        `shoal: ${name} could not be removed (${error.message}): run \`shoal service rm ${name}\``,
      );
  }
}

export function showRun(context: Context, body: RunRequest): Promise<number> {
  const seen: Seen = { operation: Promise.withResolvers(), heardAt: 0, faults: [], isOver: false };
  const show = (): Promise<number> =>
    print(context, context.operation('POST /run', { body }), seen).catch((error: unknown) => {
      if (!isLost(error) || seen.service === undefined) throw error;
      return resume(context, seen.service, seen, error);
    });
  return withUndo(show, () => cancel(context, seen));
}
