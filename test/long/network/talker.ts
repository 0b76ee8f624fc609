/**
 * A program for the network namespace of a container. `talker.ts PORT` echoes.
 * `talker.ts PORT ADDRESS TEXT FILE` has large blocks of the text echoed over one connection, and writes
 * their number into the file, or why the connection broke.
 */
import { createSocket } from 'node:dgram';
import { renameSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';

const [port = '', address, text = '', file = ''] = process.argv.slice(2);
const PAUSE_MS = 100;

function talk(): void {
  const block = text.repeat(1_000);
  const note = (state: string): void => {
    writeFileSync(`${file}.new`, state);
    renameSync(`${file}.new`, file);
  };
  let [echoes, heard] = [0, ''];
  const socket = connect(Number(port), address, () => socket.write(block));
  socket.setEncoding('utf8').on('data', (more: string) => {
    heard += more;
    if (heard !== block) return;
    [echoes, heard] = [echoes + 1, ''];
    note(String(echoes));
    setTimeout(() => socket.write(block), PAUSE_MS);
  });
  socket.on('error', (error) => note(error.message)).on('end', () => note('ended'));
  // Datagrams carry the text also while no connection can be made.
  const datagrams = createSocket('udp4');
  setInterval(() => datagrams.send(text, Number(port), address, () => undefined), PAUSE_MS);
}

if (address === undefined)
  createServer((socket) => socket.on('error', () => undefined).pipe(socket)).listen(Number(port));
else talk();
