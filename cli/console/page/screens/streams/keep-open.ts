/** Opens a stream of the API again after it broke, as when the console changes to another host. */

/** The pause before a retry grows from `FIRST_PAUSE_MS` to `MAX_PAUSE_MS` while no line arrives. */
const FIRST_PAUSE_MS = 500;
const MAX_PAUSE_MS = 4_000;
/** A stream that stays open this long counts as working, also without a line. */
const STEADY_MS = 1_500;
/** The screen is drawn at most this often, however fast lines arrive. */
const DRAW_MS = 120;
/**
 * In a flood each line delays the next drawing by 2 ms, up to this limit. Otherwise drawing leaves no time to
 * read.
 */
const MAX_DRAW_MS = 1_000;

export type Reading = { is: 'opening' | 'open' | 'ended' } | { is: 'broken'; error: Error };

interface Reader<T> {
  open(handlers: { line(value: T): void; end(error?: Error): void }): () => void;
  line(value: T): void;
  draw(reading: Reading): void;
}

/** Reads until the stream ends without an error, or until the returned function is called. */
export function keepOpen<T>({ open, line, draw }: Reader<T>): () => void {
  let reading: Reading = { is: 'opening' };
  let pauseMs = FIRST_PAUSE_MS;
  let drawMs = DRAW_MS;
  let undrawn = 0;
  let close = (): void => undefined;
  let next: ReturnType<typeof setTimeout> | undefined;
  let drawing: ReturnType<typeof setTimeout> | undefined;

  function tell(now: Reading): void {
    reading = now;
    drawing ??= setTimeout(() => {
      drawing = undefined;
      drawMs = Math.min(DRAW_MS + 2 * undrawn, MAX_DRAW_MS);
      undrawn = 0;
      draw(reading);
    }, drawMs);
  }

  function works(): void {
    pauseMs = FIRST_PAUSE_MS;
    tell({ is: 'open' });
  }

  function end(error?: Error): void {
    clearTimeout(next);
    tell(error ? { is: 'broken', error } : { is: 'ended' });
    if (error) next = setTimeout(begin, pauseMs);
    pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS);
  }

  function take(value: T): void {
    line(value);
    undrawn += 1;
    works();
  }

  function begin(): void {
    next = setTimeout(works, STEADY_MS);
    close = open({ line: take, end });
  }

  draw(reading);
  begin();
  return () => {
    close();
    clearTimeout(next);
    clearTimeout(drawing);
  };
}
