import type { ExecOutput } from '../exec.ts';

/** The exit code of a shell for "command not found". Docker reports this code only from version 23.0 on. */
const NOT_FOUND = 127;

const PREFIX = 'OCI runtime exec failed: ';
const RUNTIME_WORDS = /^OCI runtime exec failed: (?:exec failed: )?(?:unable to start container process: )?/;

/**
 * If a command cannot start, its only output is the runtime's error text. This function replaces that text by a
 * plain sentence, and passes the matching exit code to `found`.
 */
export async function* explainExecFailure(
  output: AsyncIterable<ExecOutput>,
  isTerminal: boolean,
  found: (code: number) => void,
): AsyncIterable<ExecOutput> {
  let isFirst = true;
  for await (const piece of output) {
    const text = isFirst ? Buffer.from(piece.bytes).toString('utf8') : '';
    isFirst = false;
    if (!text.startsWith(PREFIX)) {
      yield piece;
      continue;
    }
    const reason = text
      .trim()
      .replace(RUNTIME_WORDS, '')
      .replace(/: unknown$/, '');
    const missing = /^exec: "(.*)": (?:executable file not found|stat .* no such file)/.exec(reason)?.[1];
    if (missing !== undefined) found(NOT_FOUND);
    const line = missing === undefined ? `cannot run it: ${reason}` : `${missing}: there is no such command`;
    yield {
      stream: isTerminal ? 'stdout' : 'stderr',
      bytes: Buffer.from(`${line}${isTerminal ? '\r' : ''}\n`),
    };
  }
}
