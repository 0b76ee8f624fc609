/** `shoal host drain`: asks the agent to drain a host, and shows what it does. */
import type { Envelope, HostInfo } from '../../protocol/contract/api.ts';
import { type Copied, type Drain, type Drained, leftText } from '../../protocol/contract/moves.ts';
import { type Context, sayJson, show } from '../context.ts';
import { EXIT } from '../failure.ts';
import { showOperation } from '../output/operation.ts';
import { span } from '../output/output.ts';
import type { WaitOptions } from './settle.ts';

/** Ctrl-C gives up the moves of data. Once the host is drained, it only ends the wait. */
export async function drain(
  context: Context,
  host: string,
  { withData = false, timeout, detach = false }: WaitOptions & { withData?: boolean },
): Promise<number> {
  const body = { withData, timeoutMs: detach ? 0 : timeout };
  let drained: Envelope<HostInfo> | undefined;
  const { data } = await showOperation<Drain, Copied | Drained>(
    context,
    context.operation('POST /hosts/:host/drain', { params: { host }, body }),
    {
      cancels: () => withData && !drained,
      onLine(line) {
        if (!('drained' in line)) return;
        drained = line.drained;
        if (!context.json || detach)
          show(context, drained, ({ name }) => `${name} is drained: its tasks move to other hosts`);
      },
    },
  );
  if (detach) return EXIT.done;
  const { converged, tasks, waitedMs } = data;
  const { name } = data.host;
  if (context.json) sayJson(context, { ...drained, converged, tasks });
  else if (converged) context.say(context.style.good(`${name} runs nothing more`));
  else {
    const more = tasks[0] ? `: \`shoal why ${tasks[0].name}\` shows the reason` : '';
    context.tell(`shoal: after ${span(waitedMs)} ${name}: ${leftText(data)}${more}`);
  }
  return converged ? EXIT.done : EXIT.failed;
}
