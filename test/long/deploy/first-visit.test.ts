// Releases that pass their health check, but reject a domain or admit strangers, fail without any traffic
// (rule C57).
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../../hosts/public/images.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready } from '../../hosts/public/world.ts';
import { cli, mesh } from '../../hosts/scenario.ts';

let bed: Bed;

/** Deploys a server whose front page has the status that the shell command `status` prints. */
function deploy(stack: string, status: string, more: object = {}, port = 80) {
  const script = String.raw`mkdir /tmp/cgi-bin
cat >/tmp/cgi-bin/index.cgi <<'END'
#!/bin/sh
printf "Status: $(${status}) Answer\r\nContent-Type: text/plain\r\n\r\n"
END
chmod +x /tmp/cgi-bin/index.cgi
exec httpd -f -p ${port} -h /tmp`;
  const command = ['sh', '-c', script.replaceAll('$', '$$$$')];
  const file = join(bed.host(1).dir, `${stack}.yml`);
  writeFileSync(
    file,
    JSON.stringify({ services: { web: { image: BUSYBOX_IMAGE, init: true, command, ...more } } }),
  );
  return cli(bed.host(1), 'deploy', '-f', file, stack);
}

const failing = (text: string) => ({ code: 1, err: expect.stringContaining(text) });
const statusAt = async (name: string) => (await visit(bed.host(1).address, `http://${name}/`)).status;

describe.skipIf(!ready.ok)('a release fails before it gets visitors', () => {
  beforeAll(async () => {
    bed = await mesh('long-first-visit', 2);
    await prepareCaddyImage(bed);
    await tell(bed.host(1), 'domain', 'set', '--image', CADDY_IMAGE);
    await tell(bed.host(1), 'access', 'set', 'inner', '--allow', '10.0.0.0/8');
  });
  afterAll(() => bed?.down());

  it.each([
    ['checked', { check: '/' }, 'rollback'],
    ['unchecked', {}, 'pause'],
  ])('if a private, %s service rejects its second domain', async (stack, settings, failure_action) => {
    const name = `api.${stack}.test`;
    const labels = { 'shoal.host': `http://${stack}.test, http://${name}`, 'shoal.access': 'inner' };
    const on = (host: string, more = {}) => ({
      'x-shoal': { ...settings, ...more },
      deploy: {
        labels,
        update_config: { failure_action },
        placement: { constraints: [`node.hostname == ${host}`] },
      },
    });
    const rejecting = `[ $HTTP_HOST = ${name} ] && echo 400 || echo 200`;
    expect(await deploy(stack, 'echo 201', on('h1'))).toMatchObject({ code: 0 });
    expect(await deploy(stack, 'echo 200', on('h1'))).toMatchObject({ code: 0 });
    for (let run = 0; run < 2; run++) {
      expect(await deploy(stack, rejecting, on('h2'))).toMatchObject(
        failing(`h2: http://${name}/ answers with status 400`),
      );
      expect(await statusAt(name)).toBe(200);
    }
    expect(await deploy(stack, rejecting, on('h2', { watch_requests: false }))).toMatchObject({ code: 0 });
  });

  it('or right afterwards, if there is no running version to compare with', async () => {
    const only = (name: string) => `case $HTTP_HOST in localhost|${name}) echo 200;; *) echo 400;; esac`;
    const more = {
      deploy: { labels: { 'shoal.host': 'http://pr-1.test' }, update_config: { order: 'stop-first' } },
    };
    const status = async () => (await cli(bed.host(2), 'status', 'pr-1')).out;
    const rejected = failing('http://pr-1.test/ answers with status 400');
    expect(await deploy('pr-1', only('live.test'), more)).toMatchObject(rejected);
    expect(await deploy('pr-1', only('live.test'), more)).toMatchObject(rejected);
    await expect.poll(status, { timeout: 90_000, interval: 2_000 }).toContain('cannot reach pr-1.test');
    expect(await deploy('pr-1', only('pr-1.test'), more)).toMatchObject({ code: 0 });
    await expect.poll(status, { timeout: 90_000, interval: 2_000 }).not.toContain('cannot reach');
    expect(await cli(bed.host(2), 'domain', 'add', 'pr-1_web', 'http://new.test')).toMatchObject(
      failing('http://new.test/ answers with status 400'),
    );
    expect(await deploy('pr-1', only('new.test'), more)).toMatchObject(rejected);
  });

  it('if the same image keeps answering 500 at its published port', async () => {
    const more = { ports: ['8089:80'], deploy: { replicas: 2 } };
    expect(await deploy('typo', 'echo 200', more)).toMatchObject({ code: 0 });
    expect(await deploy('typo', 'echo 500', more)).toMatchObject(
      failing('status 500, unlike the running version'),
    );
    expect(await deploy('typo', 'echo 201', more)).toMatchObject({ code: 0 });
  });

  it('or is undone, if it answers 500 and the old task has stopped first', async () => {
    const more = { ports: ['8087:80'], deploy: { update_config: { order: 'stop-first' } } };
    expect(await deploy('wiki', 'echo 200', more)).toMatchObject({ code: 0 });
    expect(await deploy('wiki', 'echo 500', more)).toMatchObject(failing('status 500'));
    await expect.poll(() => statusAt('wiki.test:8087').catch(String)).toBe(200);
  });

  it('or gets a warning and a problem, if it answers 500 and has never worked', async () => {
    const more = { ports: ['8088:80'], deploy: { update_config: { order: 'stop-first' } } };
    const warning =
      'warning: links_web is running, but its front page fails: links_web answers GET / on its port 80 with status 500';
    const broken = await deploy('links', 'echo 500', more);
    expect(broken).toMatchObject({ code: 0, err: expect.stringContaining(warning) });
    const advised = /status 500.*; see `shoal (.+)`/.exec(broken.err)![1]!;
    expect(await cli(bed.host(1), ...advised.split(' '))).toMatchObject({ code: 0 });
    const status = () => cli(bed.host(2), 'status', 'links');
    await expect.poll(status).toMatchObject({ code: 1, out: expect.stringContaining('status 500') });
    expect((await deploy('links', 'echo 500', more)).err).toContain(warning);
    expect((await deploy('links', 'echo 404', more)).err).not.toContain('status 500');
    await expect.poll(status).toMatchObject({ code: 0 });
  });

  it('and a new domain finds its port, where the check then asks by its name', async () => {
    const status = '[ $HTTP_HOST = port.test ] && echo 200 || echo 400';
    const add = (route: string) => cli(bed.host(2), 'domain', 'add', 'port_web', route);
    expect(await deploy('port', status, {}, 3000)).toMatchObject({ code: 0 });
    expect(await add('http://port.test')).toMatchObject({
      code: 0,
      out: expect.stringContaining('port_web:3000'),
    });
    expect(await statusAt('port.test')).toBe(200);
    expect(await deploy('port', status, { 'x-shoal': { check: '/' } }, 3000)).toMatchObject({ code: 0 });
    expect(await deploy('port', 'echo 404', {}, 3000)).toMatchObject({
      code: 0,
      err: expect.stringContaining('answered 200, and now answers 404'),
    });
  });

  it('if a sign-in service admits everybody', async () => {
    expect(await deploy('auth', 'echo 401')).toMatchObject({ code: 0 });
    await tell(bed.host(1), 'access', 'set', 'staff', '--ask', 'auth_web:80', '--domain', 'office.test');
    expect(await deploy('auth', 'echo 200')).toMatchObject(failing('admits everybody'));
    expect(await deploy('auth', 'echo 403')).toMatchObject({ code: 0 });
  });
});
