/** The agent's log: JSON lines by pino, or plain lines on a terminal. */
import { pino } from 'pino';

type Level = 'debug' | 'info' | 'warn' | 'error';

export type Log = (level: Level, text: string, data?: Record<string, unknown>) => void;

export function createLog(level: string, name: string, out: NodeJS.WriteStream = process.stdout): Log {
  // Ignore write errors: a closed terminal or a full disk must only lose lines. Errors of pino's own stream would
  // keep the process from exiting.
  out.on('error', () => undefined);
  if (out.isTTY) return forPeople(level, out);
  const logger = pino({ level, base: { host: name }, timestamp: pino.stdTimeFunctions.isoTime }, out);
  return (at, text, data = {}) => logger[at](data, text);
}

/**
 * Removes control characters, so that text from outside cannot send escape sequences to the terminal. Line breaks
 * of a stack trace stay.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is taken out
const harmless = (text: string): string => text.replace(/[\x00-\x09\x0b-\x1f\x7f-\x9f]+/g, ' ');

const ORDER = ['debug', 'info', 'warn', 'error', 'silent'];

/** `12:00:05 warn: the disk is full (path /var/lib/shoal)` */
function forPeople(least: string, out: NodeJS.WriteStream): Log {
  return (level, text, data = {}) => {
    if (ORDER.indexOf(level) < ORDER.indexOf(least)) return;
    const details = Object.entries(data).filter(
      ([key, value]) => key !== 'kind' && value !== null && value !== undefined,
    );
    const words = details.map(
      ([key, value]) => `${key} ${typeof value === 'string' ? value : JSON.stringify(value)}`,
    );
    const time = new Date().toISOString().slice(11, 19);
    const more = words.length > 0 ? ` (${words.join(', ')})` : '';
    out.write(`${time} ${level === 'info' ? '' : `${level}: `}${harmless(`${text}${more}`)}\n`);
  };
}
