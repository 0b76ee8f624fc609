/**
 * Notes tell where a stack differs from Docker's, and nothing else. One line names all services that a remark
 * is about.
 */
import { describe, expect, it } from 'vitest';
import { load, mistakes, withKeys } from './load-text.ts';

const notesOf = (text: string) =>
  load(text).notes.map(({ at, key, kind, message }) => `${at.line}: ${key}: ${kind}: ${message}`);

describe('keys that make no difference with Docker either give no note', () => {
  it.each([
    `version: '3.8'\n${withKeys('expose: [80]')}networks: {default: {driver: overlay, attachable: true}}`,
    `${withKeys()}networks: {default: {driver: bridge, enable_ipv6: false, ipam: }}`,
  ])('%j', (text) => {
    expect(notesOf(text)).toEqual([]);
  });
});

describe('a note tells what differs', () => {
  it.each([
    ['driver: macvlan', 'driver: no-effect: .*all hosts'],
    ['enable_ipv6: true', 'enable_ipv6: no-effect: .*IPv4'],
    ['ipam: {config: [{subnet: 10.1.0.0/16}]}', 'ipam: no-effect: .*range'],
    ['driver_opts: {encrypted: "true", parent: eth0}', 'driver_opts: no-effect: .*encrypted'],
  ])('%s of a network', (key, note) => {
    expect(notesOf(`${withKeys()}networks: {back: {${key}}}`)).toEqual([
      expect.stringMatching(`^4: networks.back.${note}`),
    ]);
  });

  it('a resolver with a fixed address is left out, since it has another one here', () => {
    const dns = 'dns: [172.22.1.254, 9.9.9.9]\n    networks: {default: {ipv4_address: 172.22.1.3}}';
    const text = `${withKeys(dns)}  names: {image: b, networks: {default: {ipv4_address: 172.22.1.254}}}`;
    const [web] = load(text).services;
    expect(web?.TaskTemplate.ContainerSpec['DNSConfig']).toEqual({ Nameservers: ['9.9.9.9'] });
    expect(notesOf(text)).toContainEqual(expect.stringMatching(/^2: services.web.dns: no-effect: names /));
  });

  it('a port of every host without a number opens where a task runs', () => {
    expect(notesOf(withKeys('ports: [{target: 80, published: 80, mode: ingress}]'))).toEqual([]);
    expect(notesOf(withKeys('ports: [{target: 80, mode: ingress}]'))).toEqual([
      expect.stringMatching(/^4: services.web.ports\[0\].mode: host-port: /),
    ]);
  });
});

describe('one line names all that a remark is about', () => {
  const port = 'ports: [{target: 80, mode: ingress}]';

  it('services, also with dots in their names', () => {
    const text = `services:\n  a: {image: b, ${port}}\n  a.b: {image: b, ${port}}`;
    expect(notesOf(text)).toEqual([expect.stringMatching(/^2: ports.mode: host-port: .* \(a, a.b\)$/)]);
    expect(
      mistakes('services:\n  a: {image: b, credential_spec: x}\n  a.b: {image: b, credential_spec: y}'),
    ).toEqual([
      'a.yaml:2:17: credential_spec: not supported yet; remove it: it only applies to Windows (a, a.b)',
    ]);
  });

  it('networks', () => {
    const text = `${withKeys()}networks: {a: {ipam: {driver: x}}, b: {ipam: {driver: x}}}`;
    expect(notesOf(text)).toEqual([expect.stringMatching(/^4: networks.ipam: no-effect: .* \(a, b\)$/)]);
  });
});
