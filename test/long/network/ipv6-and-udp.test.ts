// Published ports on real hosts: which of them answer IPv6 clients, and UDP clients that keep their source port.
import { createSocket } from 'node:dgram';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { startPublicDns } from '../../hosts/public/dns.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import * as scene from '../../hosts/scenario.ts';
import { available, setUp } from '../../hosts/setup.ts';

const ON_H2 = 'deploy: { placement: { constraints: ["node.hostname == h2"] } }';
const WEB = `
services:
  web:
    image: shoal/web:test
    ${ON_H2}
    ports:
      - "[::]:9100:80"
      - "0.0.0.0:9101:80"
      - "[::]:9101:80"
      - { target: 80, published: 9102, mode: host }
      - { target: 80, published: 9103, mode: host, host_ip: 0.0.0.0 }
      - "[::1]:9104:80"
      - "9105:80"
  six: { image: shoal/web:test, ports: ["[::]:9106:80"], ${ON_H2} }
`;
const ECHO = `
services:
  echo: { image: shoal/busybox:test, init: true, command: [datagrams, "5000"], ports: ["5000:5000/udp"], ${ON_H2} }
`;
const ipv6Of = (host: number): string => `2001:db8::${host}`;

const ready = available().ok ? await setUp(console.warn, { caddy: 'caddy' }) : available();

describe.skipIf(!ready.ok)('published ports', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('long-ipv6-udp', 2);
    for (const host of [1, 2])
      ok(await bed.exec(host, ['ip', 'address', 'add', `${ipv6Of(host)}/64`, 'dev', 'eth0', 'nodad']));
  });
  afterAll(() => bed?.down());

  /** Lists those of the ports that answer a client on this host. */
  async function answering(from: number, address: string, ports: number[]): Promise<number[]> {
    const ask = `printf 'GET / HTTP/1.0\\r\\nHost: six.test\\r\\n\\r\\n' | busybox nc -w 5 "$0" "$1"`;
    const answers = await Promise.all(
      ports.map((port) => bed.exec(from, ['sh', '-c', ask, address, `${port}`])),
    );
    return ports.filter((_, at) => answers[at]?.stdout.includes('shoal web'));
  }

  it('answer the families that the file names, obey ip6tables, and the deploy names those without IPv6', async () => {
    const file = join(bed.host(1).dir, 'web.yml');
    writeFileSync(file, WEB);
    const dryRun = async (): Promise<string> => {
      const { out, err } = await scene.cli(bed.host(1), 'deploy', '--dry-run', '-f', file, 's');
      return out + err;
    };
    const NOTE = 's_web: IPv6 clients of h1, h2 get no answer at 9105/tcp,';
    await until('a dry run names the port', scene.HEAL_MS, async () => (await dryRun()).includes(NOTE));
    const deployed = await scene.cli(bed.host(1), 'deploy', '-f', file, 's');
    expect(deployed).toMatchObject({ code: 0 });
    expect(deployed.out + deployed.err).toContain(NOTE);

    const all = [9100, 9101, 9102, 9103, 9104, 9105, 9106];
    await expect
      .poll(() => answering(1, bed.host(2).address, all), { timeout: scene.HEAL_MS })
      .toEqual([9101, 9102, 9103, 9105]);
    expect(await answering(1, ipv6Of(2), all)).toEqual([9100, 9101, 9102, 9106]);
    expect(await answering(2, '::1', [9100, 9104])).toEqual([9100, 9104]);
    expect(await answering(2, bed.host(1).address, all)).toEqual([9105]);
    expect((await scene.cli(bed.host(1), 'ps')).out).toContain('[::]:9106->80/tcp');

    ok(await bed.exec(2, ['ip6tables', '-I', 'INPUT', '-p', 'tcp', '--dport', '9100', '-j', 'REJECT']));
    expect(await answering(1, ipv6Of(2), [9100, 9101])).toEqual([9101]);
  });

  it('are not needed for a domain, whose proxy answers IPv6 clients on a host without the task', async () => {
    const dns = await startPublicDns(bed);
    onTestFinished(dns.close);
    dns.records.set('six.test', bed.host(1).address);
    await prepareCaddyImage(bed);
    await tell(bed.host(1), 'domains', 'set', '--image', CADDY_IMAGE);
    await scene.deploy(bed, 1, 'site', `services: { web: { image: shoal/web:test, ${ON_H2} } }`);
    await tell(bed.host(1), 'expose', '-d', 'site_web', 'http://six.test');
    await expect
      .poll(() => answering(2, ipv6Of(1), [80]), { timeout: scene.HEAL_MS, interval: 500 })
      .toEqual([80]);
  });

  it('answer UDP clients that began before the deploy, also after their task has moved or restarted', async () => {
    const clients = bed.hosts().map(({ address }) => {
      const client = { answers: 0 };
      const socket = createSocket('udp4').on('message', () => client.answers++);
      const timer = setInterval(() => socket.send('ping', 5000, address), 100);
      onTestFinished(() => {
        clearInterval(timer);
        socket.close();
      });
      return client;
    });
    const untilAnswered = (when: string) => {
      for (const client of clients) client.answers = 0;
      return until(`both hosts answer ${when}`, scene.HEAL_MS, () =>
        clients.every(({ answers }) => answers > 5),
      );
    };
    await scene.deploy(bed, 1, 'udp', ECHO);
    await untilAnswered('after the deploy');
    const [old] = await running(bed, 'udp_echo');
    // A new task at the address of the old one would get its flows without any help.
    await scene.deploy(bed, 1, 'udp', ECHO.replace('== h2', '== h1'));
    await until('the old task has ended', scene.HEAL_MS, async () =>
      (await running(bed, 'udp_echo')).every(({ id }) => id !== old?.id),
    );
    await untilAnswered('after the task has moved');
    ok(await bed.shoal(1, 'restart', 'udp_echo'));
    await untilAnswered('after the restart');
  });
});
