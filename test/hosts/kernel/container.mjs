// Stands for a container: serves TCP and UDP, and connects as the lines on its input say. Each answer is
// `SERVER CLIENT`, or an error's code.
import { createSocket } from 'node:dgram';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';

const [own] = process.argv.slice(2);
for (const port of [80, 50_051])
  createServer((socket) => {
    socket.on('error', () => {}).on('data', () => socket.write(`${own} ${socket.remoteAddress}`));
  }).listen(port, '0.0.0.0');
const udp = createSocket('udp4');
udp.on('message', (_, from) => udp.send(`${own} ${from.address}`, from.port, from.address)).bind(53);

const GROUP_PORT = 5400;
const heard = [];
const group = createSocket('udp4', (text) => heard.push(JSON.parse(text)));
group.bind(GROUP_PORT, () => group.setBroadcast(true));

const say = ({ say: word, address }) =>
  new Promise((resolve) =>
    group.send(JSON.stringify({ word, from: own, to: address }), GROUP_PORT, address, resolve),
  );
const sayersOf = (word) =>
  heard.filter((one) => one.word === word && one.from !== own).map(({ from, to }) => `${from} to ${to}`);

/** connections and UDP flows that stay open, by name */
const kept = new Map();

function open({ protocol, address, port, from }) {
  if (protocol === 'tcp') return connect({ host: address, port, localPort: from, localAddress: own });
  const socket = createSocket('udp4').bind(from);
  return new Promise((resolve) => socket.connect(port, address, () => resolve(socket)));
}

async function ask(request) {
  if (request.say) return say(request);
  if (request.heard) return sayersOf(request.heard).sort().join();
  const socket = kept.get(request.keep) ?? (await open(request));
  if (request.keep) kept.set(request.keep, socket);
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve('no answer'), request.waitMs);
    const end = (answer) => resolve(String(answer), clearTimeout(timer));
    socket.removeAllListeners('error').on('error', ({ code }) => end(code));
    socket.once(request.protocol === 'tcp' ? 'data' : 'message', end);
    if (request.protocol === 'tcp') socket.write('?');
    else socket.send('?');
  });
}

/**
 * Asks again and again until `forMs` have passed, and returns the first answer that differs, or the last one.
 */
async function repeat(request) {
  const [end, first] = [Date.now() + (request.forMs ?? 0), await ask(request)];
  let answer = first;
  while (answer === first && Date.now() < end) answer = await ask(request);
  return answer;
}

console.log('ready');
for await (const line of createInterface(process.stdin)) console.log(await repeat(JSON.parse(line)));
process.exit();
