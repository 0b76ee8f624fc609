/**
 * Asks DNS questions as containers do: from a network namespace on Docker's bridge. The host itself cannot
 * see what a firewall does to containers, since its own packets pass other rules.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { FIREWALL_CHECK_VETH_PREFIX } from '../../base/system/link-names.ts';
import { resetOomScore } from '../../base/system/oom.ts';
import { execTool, ToolTimedOut } from '../../base/system/tools.ts';
import { type BridgeAddress, lastAddressOfSubnet } from './bridge-address.ts';

/** A program may take long to start on a busy host. */
const START_MS = 30_000;

/** Asks for the root's name servers until any answer comes, and prints each address that answered. */
const SCRIPT = `
const { createSocket } = require('node:dgram');
const question = Buffer.from('0001000000010000000000000000020001', 'hex');
process.stdin.once('end', () => process.exit()).once('data', (ms) => {
  const waiting = new Set(process.argv.slice(1));
  for (const address of waiting) {
    const socket = createSocket('udp4');
    socket.on('error', () => {}).on('message', () => {
      if (waiting.delete(address)) console.log(address);
      if (waiting.size === 0) process.exit();
    });
    const ask = () => socket.send(question, 53, address, () => {});
    ask();
    setInterval(ask, 250);
  }
  setTimeout(() => setImmediate(() => process.exit()), Number(ms));
});
console.log('ready');
`;

/**
 * Returns the resolvers that answered a container's question. Null: the question could not be asked. Rejects
 * with ToolTimedOut on a host that is too slow.
 */
export async function probeDnsFromBridge(
  bridge: BridgeAddress,
  resolvers: readonly string[],
  answerMs: number,
): Promise<string[] | null> {
  const child = spawn('unshare', ['--net', process.execPath, '-e', SCRIPT, ...resolvers], {
    stdio: ['pipe', 'pipe', 'ignore'],
    timeout: Math.ceil(START_MS + answerMs),
    killSignal: 'SIGKILL',
  });
  try {
    const lines = linesOf(resetOomScore(child));
    const { value } = await lines.next();
    if (value !== 'ready') throw new Error('the program did not start');
    await attach(child, bridge);
    child.stdin.write(`${answerMs}\n`);
    const answered: string[] = [];
    for await (const address of lines) answered.push(address);
    if (child.killed) throw new ToolTimedOut();
    return answered;
  } catch (error) {
    if (child.killed || error instanceof ToolTimedOut)
      throw new ToolTimedOut('the DNS queries took too long');
    return null;
  } finally {
    // The namespace and its link end with the process.
    child.kill('SIGKILL');
  }
}

/** Yields the lines of a program until it ends, or at once if there is no such program. */
async function* linesOf(child: ChildProcess): AsyncGenerator<string> {
  child.on('error', () => child.stdout?.destroy());
  child.stdin?.on('error', () => undefined);
  let rest = '';
  for await (const chunk of child.stdout ?? []) {
    const lines = (rest + String(chunk)).split('\n');
    rest = lines.pop() ?? '';
    yield* lines;
  }
}

/** Attaches the process to the bridge, as Docker attaches a container. */
async function attach({ pid }: ChildProcess, bridge: BridgeAddress): Promise<void> {
  // `dns/local.ts` recognises links of containers by the beginning `veth`.
  const outer = `${FIREWALL_CHECK_VETH_PREFIX}${pid}`;
  await execTool(
    'ip',
    ['-batch', '-'],
    `link add ${outer} type veth peer name eth0 netns ${pid}\nlink set ${outer} master ${bridge.device} up\n`,
  );
  const inner = `address add ${lastAddressOfSubnet(bridge)} dev eth0\nlink set eth0 up\nroute add default via ${bridge.address}\n`;
  await execTool('nsenter', [`--net=/proc/${pid}/ns/net`, 'ip', '-batch', '-'], inner);
}
