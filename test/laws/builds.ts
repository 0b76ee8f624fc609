/**
 * The law of builds: after exit code 0 the tasks run the folder's code, or the output names `--build`, which
 * it may only do for an image that the user has supplied: under a name that the file gives, or with
 * `shoal compose build --build-arg`. Such an image is never built over. Without an edit, no container is
 * replaced.
 */
import { cpSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import type { Ran } from '../cli/run.ts';

/** A machine with Docker, and the mesh that it deploys to. */
export interface Builder {
  root: string;
  /** the image that the Dockerfile starts from */
  base: string;
  shoal(cwd: string, ...args: string[]): Promise<Ran>;
  buildByHand(cwd: string, image: string): Promise<unknown>;
  /** Removes the image and the build cache. */
  prune(image: string): Promise<unknown>;
  /** `container` changes when the service's container is replaced. */
  running(service: string): Promise<{ code: string; container: string }>;
}

const EVENTS = [
  'edit',
  'edit',
  'revert',
  'ignored',
  'checkout',
  'prune',
  'by hand',
  'build',
  'extra',
] as const;

export interface Story {
  /** empty for a service without `image` */
  tag: string;
  /** what happens before each deploy */
  rounds: (typeof EVENTS)[number][][];
}

export const stories = (rounds: number): fc.Arbitrary<Story> =>
  fc.record({
    tag: fc.constantFrom('', 'latest', 'prod'),
    rounds: fc.array(fc.array(fc.constantFrom(...EVENTS), { maxLength: 3 }), {
      minLength: rounds,
      maxLength: rounds,
    }),
  });

function writeProject({ root, base }: Builder, name: string, image: string | undefined): string {
  const cwd = mkdtempSync(join(root, 'project-'));
  const web = { build: '.', image, stop_grace_period: '0s', deploy: { update_config: { monitor: '1s' } } };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ name, services: { web } }));
  writeFileSync(join(cwd, 'Dockerfile'), `FROM ${base}\nCOPY code /code\n`);
  writeFileSync(join(cwd, '.dockerignore'), '*.log\n');
  writeFileSync(join(cwd, 'code'), `${name} 0`);
  return cwd;
}

export async function playBuilds(builder: Builder, stack: string, { tag, rounds }: Story): Promise<void> {
  const image = tag ? `127.0.0.1:1/${stack}:${tag}` : `${stack}-web:latest`;
  let cwd = writeProject(builder, stack, tag ? image : undefined);
  let version = 0;
  let isSupplied = false;
  let suppliedCode: string | undefined;
  let last: { code: string; container: string } | undefined;
  for (const [round, events] of rounds.entries()) {
    for (const event of events) {
      if (event === 'edit' || event === 'revert') {
        version += event === 'edit' ? 1 : -1;
        writeFileSync(join(cwd, 'code'), `${stack} ${version}`);
      } else if (event === 'ignored') writeFileSync(join(cwd, `${round}.log`), 'log');
      else if (event === 'checkout') {
        cpSync(cwd, `${cwd}c`, { recursive: true });
        cwd += 'c';
      } else if (event === 'prune') {
        await builder.prune(image);
        isSupplied = false;
        suppliedCode = undefined;
      } else {
        const flags = event === 'extra' ? ['--build-arg', 'A=1'] : [];
        if (event === 'by hand') await builder.buildByHand(cwd, image);
        else expect(await builder.shoal(cwd, 'compose', 'build', ...flags)).toMatchObject({ code: 0 });
        isSupplied = event === 'extra' || tag === 'prod' || (event === 'by hand' && tag !== '');
        suppliedCode = isSupplied && event !== 'build' ? `${stack} ${version}` : undefined;
        if (isSupplied || event === 'build') last = undefined;
      }
    }
    const { code, err } = await builder.shoal(cwd, 'deploy');
    expect(code, err).toBe(0);
    const now = await builder.running(`${stack}_web`);
    const isTold = err.includes('--build');
    if (isTold) expect(isSupplied, err).toBe(true);
    else expect(now.code, err).toBe(`${stack} ${version}`);
    if (suppliedCode) expect(now.code, err).toBe(suppliedCode);
    if (last?.code === `${stack} ${version}`) expect(now, err).toEqual(last);
    last = isTold ? undefined : now;
    isSupplied ||= tag === 'prod';
  }
}
