/** Turns what was thrown into text: all of it, its first line, or all in one line. */
export const errorText = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export const firstLineOf = (error: unknown): string => errorText(error).split('\n')[0] ?? '';

/**
 * Characters that a long text keeps of each end, since engines quote a whole command before they name the
 * fault.
 */
const START = 100;
const END = 199;

/** Shortens a reason to one line of bounded length, for people and for records. */
export function oneLine(text: string): string {
  const line = text.replace(/\s+/g, ' ').trim();
  return line.length > START + 1 + END ? `${line.slice(0, START)}…${line.slice(-END)}` : line;
}

export const oneLineOf = (error: unknown): string => oneLine(errorText(error));
