/**
 * The law of paths: from any working folder, a build gets the paths that the real `docker compose config`
 * prints.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { loadCompose } from '../../../cli/compose/load.ts';
import { COMPOSE } from '../../hosts/compose.ts';

const ready = await COMPOSE.fetch();
if (!ready.ok) console.warn(`left out: the paths of builds, because ${ready.why}`);

const path = fc.constantFrom('.', './a', 'a/b/', '../c d', '~', '~/e', '/srv/f');
const source = fc.oneof(path, fc.constantFrom('docker-image://base:1', 'https://git.test/a.git#main'));
const names = fc.constantFrom('x', 'y');
const KEYS = {
  context: path,
  dockerfile: fc.constantFrom('Other', '../Other', '/srv/Other'),
  additional_contexts: fc.dictionary(names, source, { minKeys: 1 }),
  args: fc.dictionary(names, names, { minKeys: 1 }),
  secrets: fc.constant(['token']),
};
const projects = fc.record({
  first: fc.record({ ...KEYS, ssh: path.map((key) => [`key=${key}`]) }, { requiredKeys: ['context'] }),
  second: fc.record(KEYS, { requiredKeys: [] }),
  secret: path,
  way: fc.constantFrom('override', 'extends', 'include'),
  from: fc.constantFrom('.', 'shop', 'shop/part'),
});

it.skipIf(!ready.ok)(
  'a build gets the paths and arguments that Compose prints',
  { timeout: 60_000 },
  async () => {
    const root = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-paths-')));
    onTestFinished(() => rmSync(root, { recursive: true }));
    mkdirSync(join(root, 'shop/part'), { recursive: true });
    const [main, part] = [join(root, 'shop/a.yaml'), join(root, 'shop/part/b.yaml')];
    const env = { HOME: join(root, 'home') };
    const law = fc.property(projects, ({ first, second, secret, way, from }) => {
      const fileOf = (web: object) =>
        JSON.stringify({ services: { web }, secrets: { token: { file: secret } } });
      const base = way === 'extends' ? { file: 'part/b.yaml', service: 'web' } : undefined;
      writeFileSync(part, fileOf({ build: first }));
      writeFileSync(
        main,
        way === 'include' ? 'include: [part/b.yaml]' : fileOf({ build: second, extends: base }),
      );
      const cwd = join(root, from);
      const files = (way === 'override' ? [main, part] : [main]).map((file) => relative(cwd, file));
      const args = [...files.flatMap((file) => ['-f', file]), 'config'];
      const real = parse(execFileSync(COMPOSE.path, args, { cwd, env, encoding: 'utf8' }));
      const {
        context,
        dockerfile,
        additional_contexts = {},
        ssh = [],
        secrets,
        args: values = {},
      } = real.services.web.build;
      const own = loadCompose({ files, cwd, env }).builds[0]!;
      expect(own.context).toBe(context);
      expect(own.dockerfile ?? join(context, 'Dockerfile')).toBe(resolve(context, dockerfile));
      expect(Object.fromEntries(own.contexts)).toEqual(additional_contexts);
      expect(own.ssh).toEqual(ssh.map((key: string) => key.replace(': ', '=')));
      expect(own.secrets.map(({ file }) => file)).toEqual(secrets ? [real.secrets.token.file] : []);
      const pairs = own.flags.filter((word) => word !== '--build-arg').map((pair) => pair.split('='));
      expect(Object.fromEntries(pairs)).toEqual(values);
    });
    await fc.assert(law, { numRuns: 40, endOnFailure: true });
  },
);
