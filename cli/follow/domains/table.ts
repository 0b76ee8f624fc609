/** Shows domains: one row for each route, and their faults below. */

import type { CertificateInfo, DomainInfo } from '../../../protocol/base/contract/domains.ts';
import {
  domainFaultLines,
  domainTableRoutes,
  NO_ROUTE_PORT,
} from '../../../protocol/base/formats/domains.ts';
import { ADDRESS_HEALTH_WORDS, outageLines } from '../../../protocol/base/words/address-health.ts';
import { count, oneLine, type Style } from '../../base/output/output.ts';
import { type Cell, table } from '../../base/output/table.ts';

const HEAD = ['name', 'leads to', 'state', 'hosts', 'certificate', 'access'];

export const certificateText = ({ issuer, until, isOwn }: CertificateInfo): string =>
  `${isOwn ? 'your own, ' : ''}from ${oneLine(issuer)}, until ${until.slice(0, 10)}`;

const certificateCell = ({ certificate, orderedBy }: DomainInfo): string =>
  certificate ? certificateText(certificate) : orderedBy ? `none yet, ${orderedBy} is ordering it` : 'none';

function stateCell({ name, state, health = [] }: DomainInfo, path: string, style: Style): Cell {
  const troubled = health.find((route) => route.name === name + path && route.reason !== null);
  if (state === 'waiting') return state;
  if (state === 'ready' && troubled) return { text: ADDRESS_HEALTH_WORDS[troubled.health], paint: style.bad };
  return { text: state, paint: state === 'ready' ? style.good : style.bad };
}

/**
 * Lists outages of ready domains only. Any other domain has faults that say more, or is still being set up.
 */
const outagesOfReady = (domains: readonly DomainInfo[]): string[] =>
  outageLines(domains.flatMap(({ state, health = [] }) => (state === 'ready' ? health : [])));

const rowsOf = (domain: DomainInfo, style: Style): Cell[][] =>
  domainTableRoutes(domain).map(({ path, service, port, redirect, tasks, isKept, access = 'public' }) => [
    `${domain.isPlain ? 'http' : 'https'}://${domain.name}${path}`,
    port === NO_ROUTE_PORT
      ? 'subdomains that users deploy'
      : service === ''
        ? 'the console'
        : redirect === null
          ? `${service}:${port} (${count(tasks, 'task')}${isKept ? ', earlier release' : ''})`
          : `redirect to ${redirect}`,
    stateCell(domain, path, style),
    String(domain.hosts.length),
    certificateCell(domain),
    oneLine(access),
  ]);

export const domainTable = (domains: readonly DomainInfo[], style: Style): string =>
  [
    table(
      HEAD,
      domains.flatMap((domain) => rowsOf(domain, style)),
      style,
    ),
    ...[...outagesOfReady(domains), ...domainFaultLines(domains)].map((line) => style.bad(oneLine(line))),
    ...domainFaultLines(domains.map(({ name, notes = [] }) => ({ name, faults: notes }))).map(
      (line) => `note: ${oneLine(line)}`,
    ),
  ].join('\n');
