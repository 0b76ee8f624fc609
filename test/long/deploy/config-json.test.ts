/**
 * `shoal compose config --format json` prints what the real Compose prints, for the files that people run.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseNanos } from '../../../cli/base/text/duration.ts';
import { shoal } from '../../cli/run.ts';
import { COMPOSE } from '../../hosts/compose.ts';
import { readStructure, STRUCTURES, type Structure } from '../../unit/compose/structures/read.ts';

const ready = await COMPOSE.fetch();
if (!ready.ok) console.warn(`left out: the JSON of compose files, because ${ready.why}`);

/** The short forms that the other files lack, some of them in a second file and in another folder. */
const SHORT_FORMS: Structure = {
  env: { COUNT: '2', YES: 'true', COMPOSE_PROFILES: 'on' },
  text: `
x-plain: { number: 1, text: '1', flag: true }
include: [part/db.yaml]
services:
  web:
    build: { context: ./a, args: [A=1, COUNT], target: last }
    command: echo "a $$B" 1
    entrypoint: []
    ports: ["8080:80", "127.0.0.1:81:81/udp", 82, "0.0.0.0:83:83", { target: 84, published: 84, mode: host, name: x }, "[::1]:85:85", "86-87:86-87"]
    expose: [90]
    volumes: [./d:/d:ro, data:/v:nocopy, /anon, "/x:/x:z,rshared", ~/h:/h, { type: tmpfs, target: /t, tmpfs: { size: 1m } }]
    tmpfs: /run
    dns: 192.0.2.1
    env_file: web.env
    environment: [A=1, B, C=$$x, D=true]
    labels: [replicas=1, c]
    depends_on: [db]
    extra_hosts: ["a:192.0.2.1"]
    sysctls: [net.core.somaxconn=1]
    ulimits: { nofile: { soft: 1, hard: 2 }, nproc: 3 }
    shm_size: 1gb
    init: \${YES}
    secrets: [key, { source: second, target: other, uid: '1', mode: 0440 }]
    configs: [motd]
    healthcheck: { test: curl x, interval: 90s, retries: 3 }
    logging: { driver: json-file, options: { max-file: 3, compress: 'true' } }
    deploy: { replicas: '\${COUNT}', labels: [a=b], resources: { limits: { cpus: '0.5', memory: 1G } } }
  copy: { extends: { file: part/db.yaml, service: db }, profiles: ['on'], links: [db:base], networks: [back] }
  off: { image: a, profiles: ['off'], volumes: [unused:/a] }
networks: { back: { external: true }, unused: }
volumes: { data: { labels: [a=b] }, unused: }
secrets: { key: { file: ./web.env }, second: { environment: COUNT } }
configs: { motd: { content: hi } }
`,
  beside: {
    'web.env': 'A=0\nE=5\n',
    'd/file': '',
    'compose.override.yaml':
      'services: { web: { ports: ["88:88"], environment: { A: 2 }, labels: { c: d } } }',
    'part/db.yaml': 'services: { db: { build: ., volumes: [./data:/data] } }',
  },
};

const DURATION = /(interval|timeout|period|delay|monitor|window)$/;

/** Compose ends a command at these words, and a task of shoal gets them too. */
const SHELL_OPERATOR = /^(&&|\|)$|;$/;
/** shoal refuses this file, as `docker stack deploy` does. */
const REFUSED = '082.yml';

/**
 * Leaves out what means nothing: empty values, the units of durations, and SELinux labels of named volumes.
 */
const read = (text: string): { services: Record<string, Record<string, unknown>> } =>
  JSON.parse(text, (key, value) => {
    if (value === null) return ['command', 'entrypoint'].includes(key) ? undefined : null;
    if (DURATION.test(key) && typeof value === 'string') return parseNanos(value) ?? value;
    if (value.type === 'volume') return { ...value, bind: undefined };
    // These stay as they are written.
    if (['devices', 'platform'].includes(key)) return undefined;
    const isEmpty = value === false || (typeof value === 'object' && Object.keys(value).length === 0);
    return isEmpty ? undefined : value;
  });

describe.skipIf(!ready.ok)('the JSON of', () => {
  const files = [
    ['short forms', SHORT_FORMS] as const,
    ...STRUCTURES.filter((name) => name !== REFUSED).map((name) => [name, readStructure(name)] as const),
  ];

  it.for(files)('%s is that of Compose', async ([name, { text, beside, env: variables }], { skip }) => {
    const root = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-json-')));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const cwd = join(root, 'shop');
    for (const [path, content] of Object.entries({ ...beside, 'compose.yaml': text })) {
      mkdirSync(dirname(join(cwd, path)), { recursive: true });
      writeFileSync(join(cwd, path), content);
    }
    const env = { ...variables, HOME: join(root, 'home') };
    const args = ['config', '--format', 'json'];
    const real = spawnSync(COMPOSE.path, args, { cwd, env, encoding: 'utf8' });
    skip(real.status !== 0 && name !== 'short forms', real.stderr);
    const own = await shoal(['compose', ...args], { cwd, env });
    expect(own.code, own.err).toBe(0);
    const [printed, expected] = [read(own.out), read(real.stdout)];
    for (const [service, keys] of Object.entries(printed.services)) {
      // Compose omits the extensions of services, but `x-shoal` matters here.
      for (const key of Object.keys(keys)) if (key.startsWith('x-')) delete keys[key];
      if (Array.isArray(keys['command']) && keys['command'].some((word) => SHELL_OPERATOR.test(word)))
        keys['command'] = expected.services[service]?.['command'];
    }
    expect(printed).toEqual(expected);
  });
});
