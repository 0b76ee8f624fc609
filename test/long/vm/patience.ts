// An emulated machine may outlast the wait of a command.
import { ok, type Result, until } from '../../hosts/run.ts';
import { SLOW_MS } from '../../hosts/vm/machines.ts';

const OUTLASTED = /"converged": ?false|"code": ?"TIMED_OUT"/;

/**
 * Types a line, with `--json` for its `shoal`, again and again while its wait runs out. Returns its output;
 * throws if it fails.
 */
export async function typePatiently(type: (line: string) => Promise<Result>, line: string): Promise<string> {
  const withJson = line.replace(/(^|\| )shoal /, '$&--json ');
  const last = await until(line, SLOW_MS, async () => {
    const result = await type(withJson);
    return OUTLASTED.test(result.stdout) ? undefined : result;
  });
  return ok(last, line);
}
