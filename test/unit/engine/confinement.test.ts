/** SELinux labels, from the compose file to Docker's create call. */
import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { parseConfinement, withSelinuxLabels } from '../../../agent/drivers/engine/docker/confinement.ts';
import type { ContainerPlan } from '../../../protocol/base/engine.ts';
import { selinuxRelabelsOf } from '../../../protocol/base/formats/selinux.ts';
import { load, withKeys } from '../compose/load-text.ts';
import { fileNote } from '../mesh/findings.ts';

it.each([
  [{ SecurityOptions: ['name=seccomp,profile=builtin'], DockerRootDir: '/mnt/1.2' }, {}],
  [{ SecurityOptions: ['name=selinux'] }, { hasSelinux: true }],
  [{ SecurityOptions: ['name=userns'], DockerRootDir: '/var/lib/docker/7.8' }, { remap: { uid: 7, gid: 8 } }],
  [{ DockerRootDir: '/var/snap/docker/common/var-lib-docker' }, { isSnap: true }],
  [{ DockerRootDir: '/mnt/docker', OperatingSystem: 'Ubuntu Core 22' }, { isSnap: true }],
])('an engine is recognised: %j', (info, found) => {
  expect(parseConfinement(info)).toEqual(found);
});

it('z and Z leave the task template as it is, so that no container is replaced', () => {
  const specOf = (volumes: string) => load(withKeys(`volumes: [${volumes}]`)).services[0]!;
  const labelled = specOf("'/srv/a:/a:Z', {type: bind, source: /srv/b, target: /b, bind: {selinux: z}}");
  expect(labelled.TaskTemplate).toEqual(specOf("'/srv/a:/a', '/srv/b:/b'").TaskTemplate);
  expect(Object.fromEntries(selinuxRelabelsOf(labelled))).toEqual({ '/srv/a': 'Z', '/srv/b': 'z' });
});

it('a deploy says when Z would lock other containers out', () => {
  const { notes } = load(withKeys("volumes: ['/srv/a:/a:Z']", 'scale: 2'));
  expect(notes.at(-1)).toEqual(fileNote('bind-mount', 'SELinux.* Z .*/srv/a'));
});

it('only with SELinux do mounts move to Binds, and never a missing source, which Docker would create', () => {
  const bind = (Source: string, Target: string, more = {}) => ({ Type: 'bind', Source, Target, ...more });
  const stays = [bind('/no/such/folder', '/c'), bind('/', '/d')];
  const Mounts = [
    bind(import.meta.filename, '/run/secrets/pw', { ReadOnly: true }),
    bind(tmpdir(), '/b', { BindOptions: { Propagation: 'rslave' } }),
    ...stays,
  ];
  const plan: ContainerPlan = {
    ...{ name: 'a', claim: 'a|1', image: 'a', env: [], labels: {}, ports: [], dns: [], dnsSearch: [] },
    files: [{ version: 'v', isSecret: true, target: '/run/secrets/pw', uid: 0, gid: 0, mode: 0o400 }],
    relabels: { [tmpdir()]: 'z', '/no/such/folder': 'Z' },
    options: { HostConfig: { Mounts } },
  };
  expect(withSelinuxLabels(plan, {})).toBe(plan);
  expect(withSelinuxLabels(plan, { hasSelinux: true }).options.HostConfig).toEqual({
    Mounts: stays,
    Binds: [`${import.meta.filename}:/run/secrets/pw:ro,Z`, `${tmpdir()}:/b:rw,z,rslave`],
  });
});
