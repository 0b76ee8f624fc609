/**
 * Plain /etc/resolv.conf, which each program reads itself. Programs ask the agent first, which forwards names
 * outside the mesh. While the agent is down its port refuses at once, and programs ask the next server.
 */

import { badRequest } from '../../base/failure.ts';
import type { Files } from './files.ts';
import type { Resolver } from './resolver.ts';

const PATH = '/etc/resolv.conf';
const HEAD = /^# Written by `shoal dns setup`, whose `--remove` takes it away: (nameserver .*)$/;
const headOf = (line: string): string =>
  `# Written by \`shoal dns setup\`, whose \`--remove\` takes it away: ${line}`;
/** Marks a file that shoal has created, so that removing our lines removes the file too. */
const CREATED_MARK = '# The file was made for it.';
/** number of servers that programs read */
const MAX_SERVERS = 3;

/** Finds the program that overwrites the file, by the comment it leaves there. */
const WRITERS = /^[#;].*\b(NetworkManager|resolvconf|dhclient|dhcpcd|cloud-init|connman|netconfig)\b/im;

/** Name of the program that overwrites the file. Debian's dhclient leaves no comment, but a pid file. */
const writerOf = (files: Files, text: string): string | undefined =>
  WRITERS.exec(text)?.[1] ??
  (files.list('/run')?.some((path) => /^\/run\/dhclient.*\.pid$/.test(path)) ? 'dhclient' : undefined);

/** Says for each program how to make it keep the agent's address. */
const LASTING: Record<string, (address: string) => string> = {
  dhclient: (address) => `put \`prepend domain-name-servers ${address};\` into /etc/dhcp/dhclient.conf`,
  dhcpcd: (address) => `put \`nameserver ${address}\` into /etc/resolv.conf.head`,
  NetworkManager: (address) => `make ${address} the first entry of ipv4.dns with \`nmcli connection modify\``,
  resolvconf: (address) =>
    `put \`nameserver ${address}\` into /etc/resolvconf/resolv.conf.d/head, or \`name_servers=${address}\` into /etc/resolvconf.conf if your system uses that file`,
};

/** Removes our comments, and our line below them if it is still there. */
const without = (text: string): string => {
  const lines = text.split('\n').filter((line) => line !== CREATED_MARK);
  const at = lines.findIndex((line) => HEAD.test(line));
  const ours = HEAD.exec(lines[at] ?? '')?.[1];
  const count = lines[at + 1] === ours ? 2 : 1;
  return (at === -1 ? lines : lines.toSpliced(at, count)).join('\n');
};

const serversIn = (text: string): string[] =>
  [...text.matchAll(/^\s*nameserver\s+(\S+)/gm)].map(([, address = '']) => address);

export const resolvConf: Resolver = {
  name: PATH,
  isUsed: () => true,
  edit(files, agent) {
    const path = files.target(PATH);
    const before = files.read(PATH);
    const theirs = without(before ?? '');
    const isMade = before === null || before.includes(CREATED_MARK);
    if (agent === null) return { path, before, after: isMade && theirs === '' ? null : theirs };
    if (agent.port !== 53)
      throw badRequest(
        `${PATH} cannot specify a port, but the agent listens on ${agent.address}:${agent.port} because another program is using port 53: limit that program to its own addresses and restart the agent, or let it forward ${agent.domain} to the agent`,
      );
    // The program that writes the file already lists the agent as the first server.
    if (serversIn(theirs)[0] === agent.address) return { path, before, after: theirs };
    const ours = `nameserver ${agent.address}`;
    const made = isMade ? `${CREATED_MARK}\n` : '';
    return { path, before, after: `${headOf(ours)}\n${ours}\n${made}${theirs}` };
  },
  reload: [],
  obstacles(files, { domain, address }) {
    const text = files.read(PATH) ?? '';
    const theirs = without(text);
    const writer = serversIn(theirs)[0] === address ? undefined : writerOf(files, theirs);
    const lasting = writer && LASTING[writer]?.(address);
    const remedy = lasting ? `to keep the change, ${lasting}` : 'run this command again after that';
    return [
      ...(writer ? [`${writer} overwrites ${PATH} and drops this change: ${remedy}`] : []),
      ...(/^\s*options\s.*\brotate\b/m.test(text)
        ? [
            `${PATH} has the option rotate, so programs also ask other servers for ${domain}: remove the option`,
          ]
        : []),
      ...(serversIn(theirs).length >= MAX_SERVERS
        ? [
            `${PATH} has ${MAX_SERVERS} other servers, but programs read only ${MAX_SERVERS} in all: they now ignore the last one`,
          ]
        : []),
    ];
  },
};
