// Gives a host its own /etc/resolv.conf, as the machine's must not change.
import { appendFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { REPO } from './agent.ts';
import { type Bed, ok } from './bed.ts';

/** The only name outside the mesh that exists here, unless a test gives others. */
export const WORLD = { name: 'www.example.org', address: '192.0.2.80' };
const SERVER = '127.0.0.9';

const ANSWER = `
const { decode, encode } = require('dns-packet');
const [known, log] = [JSON.parse(process.argv[1]), process.argv[2]];
const socket = require('node:dgram').createSocket('udp4');
socket.on('message', (packet, from) => {
  const { id, questions } = decode(packet);
  const [{ name, type }] = questions;
  require('node:fs').appendFileSync(log, name + ' ');
  const data = known[name];
  const answers = data && type === 'A' ? [data].flat().map((data) => ({ name, type, ttl: 60, data })) : [];
  const flags = data ? 0x8180 : 0x8183;
  socket.send(encode({ type: 'response', id, flags, questions, answers }), from.port, from.address);
});
socket.bind(53, '${SERVER}');
`;

const confOf = (bed: Bed, index: number): string => join(bed.host(index).dir, 'resolv.conf');
const logOf = (bed: Bed, index: number): string => join(bed.host(index).dir, 'questions');

/** Lets the host ask a DNS server of its own for outside names. Returns the file's text. */
export async function giveResolver(
  bed: Bed,
  index: number,
  known: Record<string, string | string[]> = { [WORLD.name]: WORLD.address },
): Promise<string> {
  const text = `# of h${index}\nnameserver ${SERVER}\n`;
  // Without this mount, the host would write to the machine's file.
  const script = `set -e
    printf %s "$1" >"$2"
    mount --bind "$2" /etc/resolv.conf
    cd "$3"
    setsid node -e "$4" "$5" "$6" >/dev/null 2>&1 </dev/null &`;
  const words = [text, confOf(bed, index), REPO, ANSWER, JSON.stringify(known), logOf(bed, index)];
  ok(await bed.exec(index, ['sh', '-c', script, 'sh', ...words]));
  return text;
}

/** Gives search domains to a host that has a resolver of its own. */
export const setSearch = (bed: Bed, index: number, domains: string): Promise<void> =>
  appendFile(confOf(bed, index), `search ${domains}\n`);

/** Lists the names that the host's own resolver was asked for. */
export const questionsAt = async (bed: Bed, index: number): Promise<string[]> =>
  (await readFile(logOf(bed, index), 'utf8')).split(' ');

/** Returns the IPv4 addresses that the host's own programs find, sorted. */
export async function namesOnHost(bed: Bed, index: number, name: string): Promise<string[]> {
  const { stdout } = await bed.exec(index, ['getent', 'ahostsv4', name]);
  return [...new Set(stdout.match(/^[\d.]+/gm))].toSorted();
}
