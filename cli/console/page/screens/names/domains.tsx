/** The domains with their routes and certificates. Proxies and public DNS are asked only on request. */

import { useState } from 'preact/hooks';
import type { DomainInfo } from '../../../../../protocol/base/contract/domains.ts';
import type { KnownDomain } from '../../../../../protocol/base/contract/state.ts';
import {
  domainFaultLines,
  domainTableRoutes,
  NO_ROUTE_PORT,
} from '../../../../../protocol/base/formats/domains.ts';
import { durationText } from '../../../../../protocol/base/text/duration-text.ts';
import { ADDRESS_HEALTH_WORDS } from '../../../../../protocol/base/words/address-health.ts';
import { mesh } from '../../connection/index.ts';
import { address, changeQuery } from '../../frame/links.ts';
import {
  Age,
  Button,
  type Column,
  count,
  Empty,
  Failed,
  links,
  Notice,
  now,
  Section,
  Sentence,
  State,
  Table,
  useCall,
} from '../../parts/index.ts';
import { HEALTH_TONES } from '../../parts/tones.ts';

interface Row {
  domain: KnownDomain;
  route: KnownDomain['routes'][number];
  checked: DomainInfo | undefined;
}

function RouteState({ domain, route, checked }: Row) {
  if (domain.isStuck) return <State tone="bad">no certificate</State>;
  if (route.redirect === null && route.tasks === 0 && route.port !== NO_ROUTE_PORT)
    return <State tone="bad">no running task</State>;
  if (checked?.state === 'failed') return <State tone="bad">failed</State>;
  const address = mesh.value?.addresses?.find(({ name }) => name === domain.name + route.path);
  if (address?.reason && (domain.isPlain || domain.certificate))
    return (
      <State
        tone={HEALTH_TONES[address.health]}
      >{`${ADDRESS_HEALTH_WORDS[address.health]}: ${address.reason}`}</State>
    );
  if (domain.faults.length > 0 || checked?.faults.length) return <State tone="warn">has a fault</State>;
  if (!domain.isPlain && !domain.certificate) return <State tone="busy">waiting for its certificate</State>;
  if (domain.records?.pointsTo.length === 0) return <State tone="busy">waiting for its DNS records</State>;
  if (!checked) return <State tone="idle">not checked</State>;
  if (checked.state === 'waiting') return <State tone="busy">waiting for proxies or tasks</State>;
  return <State tone="ok">ready on {count(checked.hosts.length, 'host')}</State>;
}

function Certificate({ domain: { isPlain, certificate, orderedBy } }: Row) {
  if (!certificate)
    return (
      <span class="muted">
        {isPlain ? 'plain HTTP' : orderedBy ? `being requested by ${orderedBy}` : 'none'}
      </span>
    );
  const { issuer, until, isOwn } = certificate;
  const leftMs = Date.parse(until) - now.value;
  return (
    <>
      <time dateTime={until} title={until}>
        {leftMs > 0 ? `${durationText(leftMs)} left` : 'expired'}
      </time>
      <span class="muted"> · {isOwn ? `your own, from ${issuer}` : issuer}</span>
    </>
  );
}

const COLUMNS: Column<Row>[] = [
  { title: 'Domain', cell: ({ domain, route }) => <strong>{domain.name + route.path}</strong> },
  {
    title: 'Routes to',
    cell: ({ route: { service, port, redirect, isKept } }) =>
      service === '' ? (
        port === NO_ROUTE_PORT ? (
          'subdomains that users deploy'
        ) : (
          'the console'
        )
      ) : redirect === null ? (
        <a href={links.service(service)}>{`${service}:${port}${isKept ? ' (earlier release)' : ''}`}</a>
      ) : (
        `redirect to ${redirect}`
      ),
  },
  { title: 'Tasks', isMinor: true, cell: ({ route }) => route.redirect === null && route.tasks },
  { title: 'Access', cell: ({ route }) => route.access ?? 'public' },
  { title: 'State', cell: (row) => <RouteState {...row} /> },
  {
    title: 'Points to',
    isMinor: true,
    cell: ({ domain, checked }) => (domain.records?.pointsTo ?? checked?.addresses ?? []).join(', '),
  },
  { title: 'Certificate', isMinor: true, cell: (row) => <Certificate {...row} /> },
];

export function Domains({ domains }: { domains: KnownDomain[] }) {
  const [checkedAt, setCheckedAt] = useState(() => (address.value.query.has('check') ? Date.now() : null));
  const check = useCall('GET /domains', checkedAt === null ? null : {}, [checkedAt, JSON.stringify(domains)]);
  const checked = new Map(check.data?.map((domain) => [domain.name, domain]));
  const rows = domains.flatMap((domain) =>
    domainTableRoutes(domain).map((route) => ({ domain, route, checked: checked.get(domain.name) })),
  );
  const faults = domainFaultLines(domains.map((domain) => checked.get(domain.name) ?? domain));
  const notes = domainFaultLines(
    domains.map(({ name, notes: known = [] }) => ({ name, faults: checked.get(name)?.notes ?? known })),
  );
  function checkNow(): void {
    setCheckedAt(Date.now());
    changeQuery({ check: true });
  }
  const button = (
    <Button disabled={check.isLoading} onClick={checkNow}>
      {check.isLoading ? 'Checking…' : 'Check proxies and DNS'}
    </Button>
  );
  return (
    <>
      <Section
        title="Domains"
        note={
          check.data &&
          checkedAt !== null && (
            <>
              checked <Age at={checkedAt} />
            </>
          )
        }
        actions={domains.length > 0 && button}
      >
        <Table
          label="Domains"
          rows={rows}
          keyOf={({ domain, route }) => domain.name + route.path}
          columns={COLUMNS}
          empty={
            <Empty title="No domains" command={['shoal', 'domain', 'add', 'shop_web', 'shop.example.com']}>
              Give a service a domain, and every host serves it with HTTPS:
            </Empty>
          }
        />
      </Section>
      {check.error && <Failed error={check.error} retry={check.reload} />}
      {[...faults, ...notes].map((line, at) => (
        <Notice key={line} tone={at < faults.length ? 'warn' : 'idle'}>
          <Sentence text={line} />
        </Notice>
      ))}
    </>
  );
}
