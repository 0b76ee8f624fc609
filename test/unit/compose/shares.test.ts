import { expect, it } from 'vitest';
import { containerJoins } from '../../../protocol/model/services/options/joins.ts';
import { load, mistakes, withKeys } from './load-text.ts';

/** A file of 2016, with its one mistake. */
const OLD = `version: '2'
services:
  web:
    image: shop/web
    volumes_from:
      - app
    ports:
      - 80:80
  fpm:
    image: shop/fpm
    volumes_from:
      - app
    environment:
      - FOO
      - BAR
  app:
    image: shop/app
  db:
    image: mysql
    volume:
      - database:/var/lib/mysql
volumes:
  database:
`;

it('names the one mistake of an old file, and then takes it', () => {
  expect(mistakes(OLD)).toEqual(['a.yaml:20:5: services.db.volume: unknown key; did you mean volumes?']);
  const { services, notes } = load(OLD.replace('volume:\n', 'volumes:\n'), { env: { FOO: '1', BAR: '2' } });
  expect(notes).toEqual([]);
  expect(services.map((spec) => [spec.Name, containerJoins(spec)])).toEqual([
    ['st_web', [{ part: 'volumes', service: 'st_app', isReadOnly: false }]],
    ['st_fpm', [{ part: 'volumes', service: 'st_app', isReadOnly: false }]],
    ['st_app', []],
    ['st_db', []],
  ]);
});

const two = (...lines: string[]): string => `${withKeys(...lines)}  vpn: {image: vpn, ports: ["80:80"]}\n`;

it('joins network, processes, memory and volumes of other services', () => {
  const keys = [
    'network_mode: service:vpn',
    'pid: service:vpn',
    'ipc: service:vpn',
    'volumes_from: [vpn:ro]',
  ];
  const [web] = load(two(...keys)).services;
  expect(web?.TaskTemplate.ContainerSpec.Labels?.['shoal.joins']).toBe(
    'ipc=st_vpn network=st_vpn pid=st_vpn volumes=st_vpn:ro',
  );
});

it('leaves out ports that Docker ignores, and says so', () => {
  const { services, notes } = load(withKeys('network_mode: host', 'ports: ["80:80"]'));
  expect(services[0]?.EndpointSpec).toEqual({});
  expect(notes.map(({ key }) => key)).toEqual(['services.web.ports']);
});

it.each(['{external: true, name: host}', '{external: {name: host}}'])(
  "an external network %s is that of the host, as in Docker's Swarm",
  (declared) => {
    const { services } = load(`${withKeys('networks: [outside]')}networks: {outside: ${declared}}\n`);
    expect(services).toEqual(load(withKeys('network_mode: host')).services);
  },
);

it.each([
  ['network_mode: service:db', "there is no service 'db' in the file"],
  ['network_mode: container:x', 'use the name of a service in this file'],
  ['network_mode: hosts', 'expected one of host, bridge, none, service:NAME'],
  ['volumes_from: [web]', 'web and web each need the other'],
  ['{network_mode: service:vpn, ports: ["81:80"]}', "move it to vpn, since web uses that service's network"],
  ['{network_mode: service:vpn, hostname: x}', "move it to vpn, since web uses that service's network"],
  ['{network_mode: host, networks: [default]}', 'networks and network_mode cannot be combined'],
])('refuses %s', (line, message) => {
  const lines = line.startsWith('{') ? line.slice(1, -1).split(/, (?=\w+:)/) : [line];
  expect(mistakes(two(...lines)).join('\n')).toContain(message);
});

it('takes resolvers, and says if one is the container itself', () => {
  const { services, notes } = load(
    withKeys('dns: [127.0.0.1, 10.0.0.53]', 'dns_search: corp.example', 'dns_opt: [timeout:1]'),
  );
  expect(services[0]?.TaskTemplate.ContainerSpec['DNSConfig']).toEqual({
    Nameservers: ['127.0.0.1', '10.0.0.53'],
    Options: ['timeout:1'],
    Search: ['corp.example'],
  });
  expect(notes.map(({ key }) => key)).toEqual(['services.web.dns[0]']);
  expect(mistakes(withKeys('dns: resolver'))).toEqual([
    "a.yaml:4:10: services.web.dns: expected the address of a resolver, found 'resolver'",
  ]);
});
