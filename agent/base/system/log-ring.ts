/**
 * Keeps the last lines of a log in memory. A reader holds only its position, so a slow one loses lines and
 * buffers none.
 */
import { EventEmitter, once } from 'node:events';
import { elideMiddle } from '../../../protocol/base/text/shorten.ts';

const MAX_LOG_BYTES = 1024 * 1024;
/** Otherwise one huge line would push all others out. */
const MAX_LINE_CHARACTERS = 16_384;

interface Range {
  follow: boolean;
  tail?: number;
  sinceMs?: number;
  signal: AbortSignal;
}

interface Line {
  /** `stderr`: a remark that lines are missing */
  stream: 'stdout' | 'stderr';
  at: string;
  line: string;
}

export class LogRing {
  /** Time and text by line number, as JSON: a slice of a string would keep the whole string in memory. */
  readonly #lines = new Map<number, string>();
  readonly #changes = new EventEmitter().setMaxListeners(0);
  #first = 0;
  #end = 0;
  #bytes = 0;

  add(at: string, text: string): void {
    for (const line of text.split('\n')) {
      const entry = JSON.stringify([at, elideMiddle(line, MAX_LINE_CHARACTERS)]);
      this.#lines.set(this.#end++, entry);
      this.#bytes += Buffer.byteLength(entry);
    }
    while (this.#bytes > MAX_LOG_BYTES) {
      this.#bytes -= Buffer.byteLength(this.#lines.get(this.#first)!);
      this.#lines.delete(this.#first++);
    }
    this.#changes.emit('added');
  }

  async *read({ follow, tail = Infinity, sinceMs = 0, signal }: Range): AsyncGenerator<Line> {
    const end = follow ? Infinity : this.#end;
    let next = Math.max(this.#first, this.#end - tail);
    while (next < end && !signal.aborted) {
      if (next === this.#end) {
        await once(this.#changes, 'added', { signal }).catch(() => undefined);
        continue;
      }
      const lost = Math.max(0, this.#first - next);
      const [at, line]: [string, string] = JSON.parse(this.#lines.get(next + lost)!);
      next += lost || 1;
      if (lost > 0) yield { stream: 'stderr', at, line: `lines dropped before they were read: ${lost}` };
      else if (Date.parse(at) >= sinceMs) yield { stream: 'stdout', at, line };
    }
  }
}
