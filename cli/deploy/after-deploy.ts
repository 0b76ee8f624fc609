/** What `shoal deploy` does for the whole stack after its request: it stores the file, and names the way back after a failure. */
import type { DeployResult } from '../../protocol/base/contract/results.ts';
import { fewOf } from '../../protocol/base/text/few-of.ts';
import type { Context } from '../context.ts';
import { CommandError } from '../failure.ts';

const UNWRITTEN =
  '`shoal stack config` cannot show this stack, since its files cannot be merged into one compose file with the same services';

/** Returns notes. The deploy is made, so nothing here may fail it. */
export async function storeFile(context: Context, stack: string, text: string | null): Promise<string[]> {
  try {
    const { data } = await context.call('POST /stacks/:stack/config', { params: { stack }, body: { text } });
    return text === null ? [UNWRITTEN] : data.notes;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return [`the compose file was not stored for \`shoal stack config\`: ${error.message}`];
  }
}

/** Returns the name that `shoal rollback` takes for the stack, and the line that lists what it would take back. Null: nothing. */
export async function wayBack(
  context: Context,
  stack: string,
  results: readonly DeployResult[],
): Promise<{ name: string; line: string } | null> {
  if (results.every(({ result }) => result !== 'updated')) return null;
  try {
    const { data: plan } = await context.call('GET /stacks/:stack/rollback', { params: { stack } });
    const { data: meant } = await context.call('GET /targets/:names', { params: { names: stack } });
    const name = meant[0]?.kind === 'stack' ? stack : `stack:${stack}`;
    const [took, waiting] = [true, false].map((isIn) =>
      fewOf(
        plan.returns.flatMap(({ service, to }) => ((to !== null) === isIn ? service : [])),
        10,
      ),
    );
    const parts = [
      took && `${took} got the new version`,
      waiting && `the update is still pending for ${waiting}`,
    ].filter(Boolean);
    return parts.length > 0
      ? { name, line: `${parts.join(', and ')}: \`shoal rollback ${name}\` rolls it back` }
      : null;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return null;
  }
}
