// The order of the README: deploy on one host, add a second, and lose the first.
import { expect, it, onTestFinished } from 'vitest';
import { BUSYBOX_IMAGE, prepareImages, raiseBed, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { dockerIn } from '../../hosts/docker-cli.ts';
import { initMesh, tell } from '../../hosts/mesh.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const SOCKET = '/var/run/docker.sock';
const HOME = `
services:
  clock:
    image: ${BUSYBOX_IMAGE}
    volumes: ["/etc/localtime:/etc/localtime:ro"]
  watcher:
    image: ${BUSYBOX_IMAGE}
    volumes: ["/etc/localtime:/etc/localtime:ro", "${SOCKET}:${SOCKET}"]
  plain:
    image: ${BUSYBOX_IMAGE}
`;

it.skipIf(!available().ok)(
  'a host that joins after the deploy takes over services with bind mounts',
  async () => {
    const bed = await raiseBed({ name: scene.freeName('e2e-second'), hosts: 2, agents: true });
    onTestFinished(() => bed.down());
    await prepareImages(bed);
    await initMesh(bed.host(1));
    await scene.deploy(bed, 1, 'home', HOME);

    await tell(bed.host(2), 'join', await tell(bed.host(1), 'invite'));
    await scene.untilAllAlive(bed);
    await bed.kill(1);

    const untilOnSecond = (service: string) =>
      until(`${service} runs on h2`, scene.HEAL_MS, async () =>
        (await running(bed, service)).find(({ host }) => host === 2),
      );
    await untilOnSecond('home_plain');
    await untilOnSecond('home_clock');
    const watcher = await untilOnSecond('home_watcher');
    expect(await dockerIn(bed, watcher, SOCKET, 'service', 'ls')).toContain('home_clock');
  },
);
