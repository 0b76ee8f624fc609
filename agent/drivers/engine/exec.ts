import type { Socket } from 'node:net';

/** A command that runs in a container. All engines, and calls between hosts, use this form. */
export interface ExecOptions {
  command: string[];
  /** `NAME=value`, in addition to the container's environment */
  env: string[];
  workingDir?: string | undefined;
  user?: string | undefined;
  /** with a terminal, output and errors are one stream */
  tty: boolean;
  /** whether the command reads what `write` sends; otherwise its input is empty */
  input: boolean;
  size?: TerminalSize | undefined;
}

export interface TerminalSize {
  columns: number;
  rows: number;
}

export interface ExecOutput {
  stream: 'stdout' | 'stderr';
  bytes: Uint8Array;
}

export interface ExecSession {
  /** output in order, to be read once and at any speed; throws one line if the connection breaks */
  output: AsyncIterable<ExecOutput>;
  /** call it after the output has ended; rejects with one line if the code is unknown */
  exitCode(): Promise<number>;
  /** resolves when more can be sent; after the end of the command the bytes are dropped */
  write(bytes: Uint8Array): Promise<void>;
  endInput(): void;
  resize(size: TerminalSize): void;
  /** the caller stops listening: this host frees all resources of the command */
  close(): void;
  /**
   * Present if another process writes the payload to the client's socket, before `output` begins. Call it
   * first.
   */
  carryOutput?(client: Socket): void;
  /**
   * Present if another process reads the client's input, in place of `write`. Resolves at its end; `rest` is
   * its start.
   */
  carryInput?(client: Socket, rest: Uint8Array): Promise<void>;
}
