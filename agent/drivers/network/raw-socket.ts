/** Opens sockets of kinds that Node lacks. This needs Linux. */
import { getSystemErrorName } from 'node:util';

export const AF_INET = 2;
const [SOCK_RAW, SOCK_CLOEXEC, MSG_DONTWAIT] = [3, 0x80000, 0x40];

/** No call waits. Each throws one line. */
export interface RawSocket {
  /** `to`: a struct sockaddr; absent: the kernel */
  send(bytes: Buffer, to?: Buffer): void;
  /** returns the part of the buffer that was filled */
  receive(into: Buffer): Buffer;
  /** turns a socket option on */
  enable(level: number, option: number): void;
  close(): void;
}

async function loadLibrary() {
  const { default: koffi } = await import('koffi');
  const libc = koffi.load(null);
  return {
    errno: () => koffi.errno(),
    open: libc.func('int socket(int, int, int)'),
    send: libc.func('long sendto(int, uint8_t *, size_t, int, uint8_t *, unsigned int)'),
    receive: libc.func('long recv(int, uint8_t *, size_t, int)'),
    setOption: libc.func('int setsockopt(int, int, int, int *, unsigned int)'),
    close: libc.func('int close(int)'),
  };
}

let library: ReturnType<typeof loadLibrary> | undefined;

/** `name` begins the messages of errors. */
export async function openRawSocket(name: string, family: number, protocol: number): Promise<RawSocket> {
  library ??= loadLibrary();
  const { errno, open, send, receive, setOption, close } = await library;
  const checked = (result: number): number => {
    if (result < 0) throw new Error(`${name}: ${getSystemErrorName(-errno())}`);
    return result;
  };
  const descriptor = checked(open(family, SOCK_RAW | SOCK_CLOEXEC, protocol));
  return {
    send: (bytes, to) =>
      void checked(send(descriptor, bytes, bytes.length, MSG_DONTWAIT, to ?? null, to?.length ?? 0)),
    receive: (into) => into.subarray(0, checked(receive(descriptor, into, into.length, MSG_DONTWAIT))),
    enable: (level, option) => void checked(setOption(descriptor, level, option, Int32Array.of(1), 4)),
    close: () => void close(descriptor),
  };
}
