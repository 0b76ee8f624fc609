/** Shows domains: one row for each route, and their faults below. */
import type { CertificateInfo, DomainInfo } from '../../../protocol/base/contract/domains.ts';
import { faultLines, NO_PORT, shownRoutes } from '../../../protocol/base/formats/domains.ts';
import { count, oneLine, type Style } from '../../base/output/output.ts';
import { type Cell, table } from '../../base/output/table.ts';

const HEAD = ['name', 'leads to', 'state', 'hosts', 'certificate', 'access'];

export const certificateText = ({ issuer, until, isOwn }: CertificateInfo): string =>
  `${isOwn ? 'your own, ' : ''}from ${oneLine(issuer)}, until ${until.slice(0, 10)}`;

const certificateCell = ({ certificate, orderedBy }: DomainInfo): string =>
  certificate ? certificateText(certificate) : orderedBy ? `none yet, ${orderedBy} is ordering it` : 'none';

const rowsOf = (domain: DomainInfo, style: Style): Cell[][] =>
  shownRoutes(domain).map(({ path, service, port, redirect, tasks, isKept, access = 'public' }) => [
    `${domain.isPlain ? 'http' : 'https'}://${domain.name}${path}`,
    port === NO_PORT
      ? 'subdomains that users deploy'
      : service === ''
        ? 'the console'
        : redirect === null
          ? `${service}:${port} (${count(tasks, 'task')}${isKept ? ', earlier release' : ''})`
          : `redirect to ${redirect}`,
    domain.state === 'waiting'
      ? domain.state
      : { text: domain.state, paint: domain.state === 'ready' ? style.good : style.bad },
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
    ...faultLines(domains).map((line) => style.bad(oneLine(line))),
    ...faultLines(domains.map(({ name, notes = [] }) => ({ name, faults: notes }))).map(
      (line) => `note: ${oneLine(line)}`,
    ),
  ].join('\n');
