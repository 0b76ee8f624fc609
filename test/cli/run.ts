/** Runs a command line in this process and returns its output. */
import type { Source } from '../../cli/base/io.ts';
import { run } from '../../cli/main.ts';

export interface Ran {
  code: number;
  out: string;
  err: string;
}

export interface Surroundings {
  socket?: string;
  env?: Record<string, string>;
  cwd?: string;
  isTerminal?: boolean;
  stdin?: Source;
}

const createSink = (isTTY: boolean) => {
  const sink = {
    text: '',
    isTTY,
    write: (data: string | Uint8Array): boolean => {
      sink.text += typeof data === 'string' ? data : Buffer.from(data).toString('utf8');
      return true;
    },
    once: (): void => {},
  };
  return sink;
};

export const shoal = async (args: string[], around: Surroundings = {}): Promise<Ran> => {
  const isTTY = around.isTerminal ?? false;
  const [stdout, stderr] = [createSink(isTTY), createSink(isTTY)];
  const env = { ...(around.socket ? { SHOAL_SOCKET: around.socket } : {}), ...around.env };
  const io = {
    stdout,
    stderr,
    env,
    cwd: around.cwd ?? '/',
    ...(around.stdin ? { stdin: around.stdin } : {}),
  };
  const code = await run(args, io);
  return { code, out: stdout.text, err: stderr.text };
};

export const on = ({ socket }: { socket: string }, ...args: string[]): Promise<Ran> =>
  shoal(args, { socket });

/** Drops the notes that `shoal run` prints if its command is slow to start, as on a busy machine. */
export const withoutWaitNotes = (err: string): string =>
  err.replaceAll(/^shoal: the command is waiting: .*\n/gm, '');

export const ignoringWaits = (ran: Ran): Ran => ({ ...ran, err: withoutWaitNotes(ran.err) });
