/** The agent's log: JSON lines by pino, or plain lines on a terminal. */
import { inspect } from 'node:util';
import { pino } from 'pino';
import { LogRing } from './log-ring.ts';

type Level = 'debug' | 'info' | 'warn' | 'error';

export type Log = (level: Level, text: string, data?: Record<string, unknown>) => void;

/** The last lines that this process has logged, for `shoal host logs`. */
export const recentAgentLog = new LogRing();

export function createLog(level: string, name: string, out: NodeJS.WriteStream = process.stdout): Log {
  // Ignore write errors: a closed terminal or a full disk must only lose lines. Errors of pino's own stream
  // would keep the process from exiting.
  out.on('error', () => undefined);
  const logger = out.isTTY
    ? null
    : pino({ level, base: { host: name }, timestamp: pino.stdTimeFunctions.isoTime }, out);
  return (severity, text, data = {}) => {
    if (ORDER.indexOf(severity) < ORDER.indexOf(level)) return;
    const time = new Date().toISOString();
    const line = plainLine(severity, text, data);
    recentAgentLog.add(time, line);
    if (logger) logger[severity](data, text);
    else out.write(`${time.slice(11, 19)} ${line}\n`);
  };
}

/**
 * Removes control characters, so that text from outside cannot send escape sequences to the terminal. Line
 * breaks of a stack trace stay.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: these are what is taken out
const harmless = (text: string): string => text.replace(/[\x00-\x09\x0b-\x1f\x7f-\x9f]+/g, ' ');

const ORDER = ['debug', 'info', 'warn', 'error', 'silent'];

/** `warn: the disk is full (path /var/lib/shoal)` */
function plainLine(level: Level, text: string, data: Record<string, unknown>): string {
  const details = Object.entries(data).filter(
    ([key, value]) => key !== 'kind' && value !== null && value !== undefined,
  );
  const words = details.map(([key, value]) => `${key} ${detailText(value)}`);
  const more = words.length > 0 ? ` (${words.join(', ')})` : '';
  return `${level === 'info' ? '' : `${level}: `}${harmless(`${text}${more}`)}`;
}

/** Logging must not throw, as JSON does for a cycle or a bigint. */
function detailText(value: unknown): string {
  try {
    return typeof value === 'string' ? value : JSON.stringify(value);
  } catch {
    return inspect(value);
  }
}
