/** Ports at IPv4 or IPv6 addresses alone, and ranges of ports. */
import { describe, expect, it } from 'vitest';
import { fileNote } from '../mesh/findings.ts';
import { load, mistakes, withKeys } from './load-text.ts';

const fileOf = (ports: string, ...more: string[]): string => withKeys(`ports: [${ports}]`, ...more);

function published(texts: string | string[]) {
  const [spec] = load(texts, { isUnprintable: [texts].flat().length > 1 }).services;
  return {
    modes: spec?.EndpointSpec?.Ports?.map(({ PublishMode }) => PublishMode),
    at: spec?.TaskTemplate.ContainerSpec.Labels?.['shoal.port-addresses'],
  };
}

describe('a port for one family of addresses', () => {
  it.each([
    ['"[::]:81:80"', '[::]:81:80/tcp'],
    ['":::81:80/udp"', '[::]:81:80/udp'],
    ['"[::0]::80"', '[::]::80/tcp'],
    ['{host_ip: "::", published: 81, target: 80}', '[::]:81:80/tcp'],
    ['{host_ip: "::", published: 81, target: 80, mode: host}', '[::]:81:80/tcp'],
    ['{host_ip: 0.0.0.0, published: 81, target: 80, mode: host}', '0.0.0.0:81:80/tcp'],
    ['"0.0.0.0:81:80", "[::]:81:80"', '0.0.0.0:81:80/tcp,[::]:81:80/tcp'],
    ['"[::1]:81:80", "0.0.0.0:81:80"', '0.0.0.0:81:80/tcp,[::1]:81:80/tcp'],
    ['"127.0.0.1:81:80", "[::]:81:80"', '127.0.0.1:81:80/tcp,[::]:81:80/tcp'],
  ])('%s opens in host mode at %s', (ports, at) => {
    expect(published(fileOf(ports))).toEqual({ modes: ['host'], at });
  });

  it('stays on every host at 0.0.0.0 alone, and keeps IPv4 if a later file adds IPv6', () => {
    expect(published(fileOf('"0.0.0.0:81:80"'))).toEqual({ modes: ['ingress'], at: undefined });
    expect(published([fileOf('"81:80"'), fileOf('"[::]:81:80"')]).at).toBe(
      '0.0.0.0:81:80/tcp,[::]:81:80/tcp',
    );
  });

  it.each([
    '"81:80", "[::]:81:80"',
    '"[::]:81:80", "81:80"',
    '"[::1]:81:80", "[::]:81:80"',
    '"0.0.0.0:81:80", "127.0.0.1:81:80"',
  ])('%s overlap', (ports) => {
    expect(() => load(fileOf(ports))).toThrow('81/tcp is listed twice');
  });

  it.each([
    ['"[::]:81-83:81-83"', 'only for IPv6'],
    ['"0.0.0.0:81:80", "[::]:81:80"', 'IPv4'],
  ])('%s gets one note', (ports, clients) => {
    expect(load(fileOf(ports)).notes).toMatchObject([fileNote('host-port', clients)]);
  });
});

describe('a range of ports', () => {
  const WIDE = '"80:80", "10000-10999:10000-10999/udp"';

  it('that is too wide is refused with its line and a way out', () => {
    expect(() => load(fileOf(WIDE))).toThrow(
      'a.yaml:4:22: services.web.ports: 1001 ports, but a service can publish at most 200: narrow the range, or write network_mode: host instead of ports',
    );
    expect(load(fileOf(WIDE, 'network_mode: host')).services).toHaveLength(1);
  });

  it('counts together with those of other files', () => {
    const full = fileOf('"1001-1200:1001-1200"');
    expect(published(full).modes).toHaveLength(200);
    expect(() => load([full, fileOf('"80"')])).toThrow(/^a.yaml:4:13: .*201 ports/);
  });

  it.each([
    ['"9000-9002:80"', '"9000:80"'],
    ['"9000-9002:53/udp"', '"9000:53/udp"'],
    ['{published: "9000-9002", target: 80}', 'published: 9000'],
  ])('%s for one container port names what to write', (ports, single) => {
    expect(() => load(fileOf(ports))).toThrow(`is not supported: use ${single}, which serves all replicas`);
  });
});

describe("the options of Docker's bridge", () => {
  const network = (option: string, name = 'default') =>
    `networks: {${name}: {driver_opts: {com.docker.network.bridge.${option}}}}\n`;
  const LOOPBACK = 'host_binding_ipv4: 127.0.0.1';

  it('`host_binding_ipv4` is the address of the ports that name none', () => {
    expect(published(fileOf('"5432:80", "10.0.0.1:81:81", "0.0.0.0:82:82"') + network(LOOPBACK))).toEqual({
      modes: ['host', 'ingress', 'host'],
      at: '10.0.0.1:81:81/tcp,127.0.0.1:5432:80/tcp',
    });
    const onBack = fileOf('"5432:80"', 'networks: [back]') + network(LOOPBACK, 'back');
    expect(published(onBack).at).toBe('127.0.0.1:5432:80/tcp');
  });

  it.each([network(LOOPBACK, 'other'), network('host_binding_ipv4: 0.0.0.0'), network('enable_icc: "true"')])(
    'a port stays on every host with %s',
    (text) => expect(published(fileOf('"5432:80"') + text)).toEqual({ modes: ['ingress'], at: undefined }),
  );

  it.each([
    ['enable_icc: "false"', 'networks of their own'],
    ['enable_ip_masquerade: 0', 'internal: true'],
    ['host_binding_ipv4: localhost', 'expected an address'],
  ])('%s is refused', (option, words) => {
    expect(mistakes(withKeys() + network(option))).toEqual([expect.stringContaining(words)]);
  });
});
