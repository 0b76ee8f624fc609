// The web service behind public names in tests. It ends at once on TERM, so only a drained task loses no
// request.
import { createHash, hash } from 'node:crypto';
import { createServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { createServer as createHttpsServer } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';

process.on('SIGTERM', () => process.exit(0));
const { SHOAL_TASK: task, SHOAL_HOST: host, COLOUR: colour, PEM: pem } = process.env;

/**
 * `/stream` sends one line and stays open, `/slow` sends a second one after 8 s; all other paths describe the
 * request.
 */
async function answer(request, response) {
  const { url, headers } = request;
  if (url.includes('stranger')) console.log(url);
  if (url === '/stream' || url === '/slow') {
    response.write('first\n');
    if (url === '/slow') response.end(await sleep(8_000, 'last\n'));
    return;
  }
  if (url.includes('json')) response.setHeader('content-type', 'application/json');
  const sum = createHash('sha256');
  request.on('data', (part) => sum.update(part));
  request.on('end', () =>
    response.end(JSON.stringify({ task, host, colour, url, headers, sum: sum.digest('hex') })),
  );
}
const server = createServer(answer);
if (pem) createHttpsServer({ cert: pem, key: pem }, answer).listen(443);

/** Accepts a WebSocket, and sends each short text back. */
server.on('upgrade', ({ headers }, socket) => {
  const accept = hash(
    'sha1',
    `${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`,
    'base64',
  );
  socket.write(
    `HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
  );
  socket.on('error', () => undefined).on('end', () => socket.end());
  let unread = Buffer.alloc(0);
  socket.on('data', (bytes) => {
    // A proxy may pass a frame on in pieces.
    unread = Buffer.concat([unread, bytes]);
    const length = 6 + (unread[1] & 0x7f);
    if (unread.length < length) return;
    const frame = unread.subarray(0, length);
    unread = unread.subarray(length);
    const text = frame.subarray(6).map((byte, at) => byte ^ frame[2 + (at % 4)]);
    socket.write(Buffer.from([frame[0], text.length, ...text]));
  });
});
server.listen(80);

/** Answers like a gRPC server: HTTP/2 without TLS, each message at once, and the status in a trailer. */
createHttp2Server((request, response) => {
  response.writeHead(200, { 'content-type': 'application/grpc', task }).addTrailers({ 'grpc-status': '0' });
  request.pipe(response);
}).listen(50051);
