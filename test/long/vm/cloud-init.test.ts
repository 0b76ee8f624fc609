// A bare server becomes a host by its user data alone. h1 is an ordinary test host, and h2 the virtual
// machine.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { REPO } from '../../hosts/agent.ts';
import { type Bed, prepareImages, raiseBed, WEB_IMAGE } from '../../hosts/bed.ts';
import { imageArchive } from '../../hosts/images.ts';
import { must, ok } from '../../hosts/run.ts';
import { addMachine, type Machines, SLOW_MS, setUpMachines } from '../../hosts/vm/machines.ts';
import { VERSION } from '../upgrade/published.ts';
import { npmEnv, PACK_MS } from '../upgrade/released.ts';

const PACKAGES = ['cloud-init'];
const ready = await setUpMachines(console.warn, PACKAGES);
if (!ready.ok) console.warn(`left out: virtual machines, because ${ready.why}`);

const SEED = '/var/lib/cloud/seed/nocloud';
/**
 * cloud-init reads only the seed on the disk, so it asks no metadata address. The disk already has its
 * network, keys and apt sources, so the modules that would replace them are left out.
 */
const SETTINGS = `datasource_list: [NoCloud]
network: {config: disabled}
cloud_init_modules: [write_files]
cloud_config_modules: [runcmd]
cloud_final_modules: [scripts_user]
`;
const PROVIDER_STEP = `#!/bin/sh
sleep 45
mkdir /mnt/volume && mount -t tmpfs tmpfs /mnt/volume
{ echo mounted; pgrep -l apt-get; ls -d /var/lib/apt/lists/*Packages* /usr/sbin/dockerd /opt/shoal; } >/mnt/volume/seen 2>/dev/null
exit 0
`;
/**
 * The provider mounts a volume, and notes there each sign that our setup has begun. It is slow, so a setup
 * beside it would show.
 */
const VENDOR_DATA = `#cloud-config
${JSON.stringify({
  write_files: [{ path: '/etc/provider.sh', permissions: '0700', content: PROVIDER_STEP }],
  runcmd: ['/etc/provider.sh'],
})}
`;
/** The lists of the YAML replace those of the provider, as its warning says. */
const FORMS = [
  { name: '--cloud-init --script', form: ['--script'], seenByProvider: 'mounted' },
  { name: '--cloud-init', form: [], seenByProvider: '' },
];
/** An emulated machine may outlast systemd's usual limit. */
const PATIENCE = '[Manager]\nDefaultTimeoutStartSec=20min\n';
/** The machine installs both Docker and shoal. */
const SETUP_MS = 2 * SLOW_MS;

describe.skipIf(!ready.ok).each(FORMS)(
  'a bare server with the user data of $name',
  ({ form, seenByProvider }) => {
    let bed: Bed;
    let machines: Machines;

    const dataOf = async (...args: string[]) => JSON.parse(ok(await bed.shoal(1, ...args, '--json'))).data;
    const onServer = async (line: string) => (await machines.exec(2, ['sh', '-c', line])).stdout.trim();
    const poll = <T>(read: () => Promise<T>, timeout = SLOW_MS) =>
      expect.poll(read, { timeout, interval: 15_000 });

    /** Builds the package, serves it from h1, and returns its URL. */
    async function servePackage(): Promise<string> {
      const { dir, address } = bed.host(1);
      const folder = join(dir, 'release');
      const release = ['env', '-C', REPO, 'npm', 'run', 'release', '--', folder, '--only', 'linux-x64'];
      await must(release, { env: npmEnv(), timeoutMs: PACK_MS });
      ok(await bed.exec(1, ['sh', '-c', `busybox httpd -p ${address}:8000 -h ${folder} >/dev/null 2>&1`]));
      return `http://${address}:8000/shoal-${VERSION}-linux-x64.tgz`;
    }

    beforeAll(async () => {
      // The machine's Docker has the classic image store, and an image must have one id on both hosts.
      bed = await raiseBed({ name: `vm-cloud-${process.pid}`, hosts: 1, agents: true, classicStore: [1] });
      await prepareImages(bed);
      ok(await bed.shoal(1, 'init', '--no-encrypt'));
      const flags = ['--role', 'worker', '--package', await servePackage(), '--seed', bed.host(1).address];
      const userData = ok(await bed.shoal(1, 'invite', '--cloud-init', '--uses', '1', ...form, ...flags));
      machines = await addMachine(bed.name, PACKAGES, {
        '/etc/cloud/cloud.cfg.d/99-test.cfg': SETTINGS,
        '/etc/systemd/system.conf.d/test.conf': PATIENCE,
        [`${SEED}/meta-data`]: 'instance-id: h2\n',
        [`${SEED}/user-data`]: userData,
        [`${SEED}/vendor-data`]: VENDOR_DATA,
      });
    });

    afterAll(() => bed?.down());

    it('installs Docker and shoal at its first boot', { timeout: SETUP_MS }, async () => {
      const result = () => onServer('cat /run/cloud-init/result.json');
      await poll(result, SETUP_MS).not.toBe('');
      await poll(() => onServer('ls /etc/systemd/system/shoal-setup.service'), SETUP_MS).toBe('');
      const output = await onServer('cat /var/log/cloud-init-output.log; journalctl -u shoal-setup');
      const { datasource, errors } = JSON.parse(await result()).v1;
      expect(errors, output).toEqual([]);
      expect(datasource).toContain('NoCloud');
      expect(output).toContain('Setting up docker.io');
      expect(output).toMatch(/the agent of .* is running/);
      expect(output).not.toContain('schema validation');
      expect(await onServer('find /etc/systemd -name "shoal-setup*"')).toBe('');
    });

    it("begins only after the provider's steps, if those run", async () => {
      expect(await onServer('cat /mnt/volume/seen')).toBe(seenByProvider);
    });

    it('keeps the invite from other users and out of the logs', async () => {
      expect(await onServer('stat -c "%U %a" /etc/shoal/invite')).toBe('root 600');
      const logs = await onServer('cat /var/log/cloud-init*.log; journalctl -u shoal -u shoal-setup');
      expect(logs).toContain('/etc/shoal/invite');
      expect(logs).not.toContain(await onServer('cat /etc/shoal/invite'));
    });

    it('joins as a worker, and gets a task', async () => {
      await poll(() => dataOf('invite', 'ls')).toMatchObject([{ role: 'worker', hosts: ['h2'] }]);
      // Only the test needs this step, since it reaches no registry.
      ok(await machines.docker(2, 'load', '--input', await imageArchive(bed.host(1).dockerSocket)));
      const file = join(bed.host(1).dir, 'shop.json');
      writeFileSync(
        file,
        JSON.stringify({ services: { web: { image: WEB_IMAGE, deploy: { mode: 'global' } } } }),
      );
      ok(await bed.shoal(1, 'deploy', '-d', '-f', file, 'shop'));
      await poll(() => dataOf('ps')).toContainEqual(
        expect.objectContaining({ host: 'h2', state: 'running' }),
      );
      await poll(() => onServer('docker exec $(docker ps -q) wget -qO- 127.0.0.1')).toBe('shoal web');
    });
  },
);
