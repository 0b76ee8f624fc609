/**
 * `shoal doctor [--network]`: checks that hosts and containers reach each other and that ports and domains
 * answer.
 */

import type { AnswerFreshness, ApiEnvelope, NetworkCheckInfo } from '../../protocol/base/contract/api.ts';
import type { IngressCheckInfo } from '../../protocol/base/contract/domains.ts';
import { EXIT } from '../base/failure.ts';
import type { Style } from '../base/output/output.ts';
import { count, oneLine } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

/** longer than usual: hosts have five seconds for each of two checks */
const DEADLINE_MS = 15_000;

const HEAD = ['host', 'state', 'network', 'addresses', 'result'];

const hostRow = (host: NetworkCheckInfo['hosts'][number], { style }: Context): Cell[] => [
  host.host,
  host.state,
  host.path ?? 'none',
  host.addresses ?? '',
  host.faults.length === 0
    ? { text: host.path ? 'ok' : 'ok, through published ports only', paint: style.good }
    : { text: host.faults.length === 1 ? '1 fault' : `${host.faults.length} faults`, paint: style.bad },
];

/**
 * Hosts that did not answer and so were not checked. Without these lines, a mesh with a failed host would
 * look complete.
 */
const silentRows = ({ hosts }: NetworkCheckInfo, freshness: AnswerFreshness, { style }: Context): Cell[][] =>
  freshness.hosts
    .filter(({ name, id }) => freshness.silent.includes(name) && hosts.every(({ hostId }) => hostId !== id))
    .map(({ name, state }) => [name, state, '', '', { text: 'no answer, not checked', paint: style.bad }]);

const slowest = (times: (number | null)[]): string =>
  `${Math.max(0, ...times.filter((time) => time !== null)).toFixed(1)} ms at most`;

/**
 * Lists hosts and faults. Pairs without a fault are only counted, since their number grows with the square of
 * the hosts.
 */
const describe = (info: NetworkCheckInfo, freshness: AnswerFreshness, context: Context): string => {
  const { range, hosts, pairs, advice } = info;
  const { style } = context;
  const faults = pairs.filter(({ fault }) => fault !== null);
  const flat = pairs.filter(({ overlayMs }) => overlayMs !== null);
  const lines = [
    table(
      HEAD,
      [...hosts.map((host) => hostRow(host, context)), ...silentRows(info, freshness, context)],
      style,
    ),
    '',
    ...encryptionLines(info, style),
  ];
  if (pairs.length > 0)
    lines.push(
      `between hosts: ${pairs.length - faults.length} of ${pairs.length} paths ok, ${slowest(pairs.map((pair) => pair.underlayMs))}`,
    );
  else lines.push('between hosts: nothing to check, since no other host answers');
  if (range !== null && flat.length > 0)
    lines.push(
      `between containers (${range}): ${flat.length} paths, ${slowest(flat.map((pair) => pair.overlayMs))}`,
    );
  for (const host of hosts)
    for (const fault of host.faults) lines.push(style.bad(`${host.host}: ${oneLine(fault)}`));
  for (const { from, to, fault } of faults)
    lines.push(style.bad(`${from} -> ${to}: ${oneLine(fault ?? '')}`));
  return [...lines, ...advice.map((text) => `advice: ${oneLine(text)}`)].join('\n');
};

/** Drops warnings that the table shows already: the answering host adds its own faults to every answer. */
const withoutRepeats = (envelope: ApiEnvelope<NetworkCheckInfo>): ApiEnvelope<NetworkCheckInfo> => {
  const faults = new Set(envelope.data.hosts.flatMap((host) => host.faults));
  const warnings = envelope.freshness.warnings.filter((warning) => !faults.has(warning));
  return { ...envelope, freshness: { ...envelope.freshness, warnings } };
};

const isOk = ({ hosts, pairs }: NetworkCheckInfo): boolean =>
  hosts.every(({ faults }) => faults.length === 0) && pairs.every(({ fault }) => fault === null);

const entryLines = (
  { names, ports, addresses, hosts, faults }: IngressCheckInfo,
  { style }: Context,
): string[] => {
  if (names + ports + addresses === 0) return [];
  const own = addresses > 0 ? `virtual IPs of ${count(addresses, 'service')}, ` : '';
  const tried = `${own}${count(names, 'domain')} and ${count(ports, 'port')}, tried from ${count(hosts, 'host')}`;
  const result = faults.length === 0 ? 'ok' : count(faults.length, 'fault');
  return [`${tried}: ${result}`, ...faults.map((fault) => style.bad(oneLine(fault)))];
};

const doctor = async (context: Context, isNetworkOnly: boolean): Promise<number> => {
  const network = await context.call('GET /network', { deadlineMs: DEADLINE_MS });
  const entry = isNetworkOnly ? null : (await context.call('GET /entry', { deadlineMs: DEADLINE_MS })).data;
  const envelope = { ...network, data: { ...network.data, ...(entry && { entry }) } };
  show(context, context.json ? envelope : withoutRepeats(envelope), (data) =>
    [describe(data, envelope.freshness, context), ...(entry ? entryLines(entry, context) : [])].join('\n'),
  );
  return isOk(envelope.data) && !entry?.faults.length ? EXIT.done : EXIT.failed;
};

export const examples: CommandModule['examples'] = [
  ['shoal doctor', 'check the network, then try each port and domain from each host'],
  ['shoal doctor --network', 'test every pair of hosts, both directly and over the overlay network'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .option('--network', 'check only the network between hosts and containers')
    .action(({ network = false }: { network?: boolean }) => act((context) => doctor(context, network)));
};

/** Eight hosts have 28 pairs. With more, only the unencrypted pairs are listed. */
const MAX_LISTED = 28;

const WORDS = { encrypted: 'encrypted', changing: 'switching over', down: 'down', 'cut-off': 'cut off' };

/**
 * The part of `shoal doctor` that shows the encryption of each pair of hosts. Empty while encryption is off.
 * A pair counts as encrypted only if both directions are.
 */
export function encryptionLines({ hosts, pairs }: NetworkCheckInfo, style: Style): string[] {
  const found = new Map<string, { ends: string[]; word: string }>();
  for (const { from, to, encryption } of pairs) {
    const ends = [from, to].sort();
    const key = ends.join(' <-> ');
    if (encryption && (encryption !== 'encrypted' || !found.has(key)))
      found.set(key, { ends, word: WORDS[encryption] });
  }
  if (found.size === 0) return [];
  const kindOf = (name: string): string => hosts.find(({ host }) => host === name)?.wireGuard ?? 'none';
  const all = [...found].sort(([a], [b]) => (a < b ? -1 : 1));
  const open = all.filter(([, { word }]) => word !== WORDS.encrypted);
  const rows = (all.length > MAX_LISTED ? open : all).map(([key, { ends, word }]) => [
    key,
    { text: word, paint: word === WORDS.encrypted ? style.good : style.bad },
    ends.map(kindOf).join(', '),
  ]);
  return [
    ...(rows.length > 0 ? [table(['pair', 'encryption', 'wireguard'], rows, style), ''] : []),
    `encrypted: ${all.length - open.length} of ${all.length} pairs`,
  ];
}
