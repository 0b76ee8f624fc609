/**
 * A TCP client without keepalive, which appends to FILE what becomes of its connections.
 * `client.ts FILE ADDRESS PORT TEXT` sends the text and then only waits: `open`, and later `CODE TIME`.
 * `client.ts FILE ADDRESS PORT` connects twenty times a second: `OUTCOME BEGAN ENDED` for each. Times are
 * Unix ms.
 */
import { appendFileSync } from 'node:fs';
import { connect } from 'node:net';

const [file = '', address = '', port = '', text] = process.argv.slice(2);
const note = (...words: unknown[]): void => appendFileSync(file, `${words.join(' ')}\n`);

function wait(request: string): void {
  const socket = connect(Number(port), address, () => socket.write(request));
  socket.once('data', () => note('open')).on('end', () => note('ended', Date.now()));
  socket.on('error', ({ code }: NodeJS.ErrnoException) => note(code, Date.now()));
}

function connectOnce(): void {
  const began = Date.now();
  const socket = connect(Number(port), address, () => {
    note('open', began, Date.now());
    socket.destroy();
  });
  socket.on('error', ({ code }: NodeJS.ErrnoException) => note(code, began, Date.now()));
}

if (text === undefined) setInterval(connectOnce, 50);
else wait(text);
