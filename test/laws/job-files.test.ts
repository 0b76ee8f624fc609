/** Setting a config or secret runs no job again, and a job's next run has the new content (rule D11). */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { oneOffSpec } from '../../agent/features/run/spec.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { CONFIRM_ALL } from '../../protocol/base/failures/consent.ts';
import { IMAGE_LABEL, STACK_LABEL } from '../../protocol/base/formats/spec.ts';
import type { Command } from '../../protocol/base/input.ts';
import { fileUses } from '../../protocol/model/files/uses.ts';
import { readFileContent } from '../../protocol/model/objects/files/content.ts';
import { fileChangedAt } from '../../protocol/model/objects/files/details.ts';
import { newestFileVersion } from '../../protocol/model/objects/files/versions.ts';
import { mergeDockerClientSpec } from '../../protocol/views/swarm/given-spec.ts';
import { runFor } from '../../sim/mesh/mesh.ts';
import { content, deploying, secret, spec, usersMesh } from '../unit/mesh/users.ts';
import { draw, SEEDS } from './projects.ts';

interface Job {
  restart?: 'none' | 'on-failure';
  Mode?: object;
  Labels?: object;
  isAwaited?: boolean;
}

const JOBS: Record<string, Job> = {
  'a migration': { restart: 'none', isAwaited: true },
  'restart: no': { restart: 'none' },
  'restart: on-failure': { restart: 'on-failure' },
  'a task of compose up': { Labels: { 'shoal.finishes': 'true' } },
  'a global task': { restart: 'none', Mode: { Global: {} } },
  'a replicated job': { Mode: { ReplicatedJob: { TotalCompletions: 2 } } },
  'a global job': { Mode: { GlobalJob: {} } },
};

function shop({ restart, Mode, Labels, isAwaited }: Job, kind: 'config' | 'secret', isExternal: boolean) {
  const { mesh, tell, held, state } = usersMesh(1);
  const uses =
    kind === 'secret' ? secret('key') : { Configs: [{ ConfigName: 'key', File: { Name: 'key' } }] };
  const file = (text: string) => ({ ...content('key', text), kind });
  function must(command: Command): void {
    expect(tell(command)).toBe('');
    runFor(mesh, 20_000);
  }
  function services(Image: string): ServiceSpec[] {
    const follows = { ...Labels, 'shoal.depends-on': 'db:service_started:restart' };
    const job = spec('job', { Image, ...uses }, { Labels: follows, ...(Mode && { Mode }) });
    if (restart) job.TaskTemplate.RestartPolicy = { Condition: restart };
    const awaits = { Labels: { 'shoal.depends-on': 'job:service_completed_successfully' } };
    // A deploy that replaces `db` rightly restarts the job.
    return [spec('db', isExternal ? uses : {}), job, spec('web', uses, isAwaited ? awaits : {})];
  }
  function set(text: string, isByDocker = false, labels = {}): void {
    const { table } = state();
    const version = isByDocker ? fileChangedAt(table, newestFileVersion(table, kind, 'key')!.id) : null;
    if (isByDocker) must({ command: 'editFile', ...file(text), labels, version });
    else must({ command: 'setFile', file: file(text), stack: null });
  }
  /** Docker's client stores the files of its stack first, and then sends each service. */
  function stackDeploy(image: string, text: string): void {
    if (!isExternal) set(text, true, { [STACK_LABEL]: 'shop' });
    const { id, version, spec: before } = held('job')!;
    const given = { ...services(image)[1]!, Labels: { ...before.Labels, [IMAGE_LABEL]: image } };
    must(
      deploying(null, [mergeDockerClientSpec(state(), before, given, 47)], {
        edit: { id, version, isRollback: false },
      }),
    );
  }
  if (isExternal) set('first');
  return {
    must,
    set,
    stackDeploy,
    job: () => held('job')!,
    deploy: (image = 'job:ok-1', text = 'first', confirm?: string) =>
      must(deploying('shop', services(image), { files: isExternal ? [] : [file(text)], confirm })),
    seenBy: (name: string) =>
      Buffer.from(readFileContent(state(), fileUses(held(name)!.spec)[0]!.id)!.bytes).toString(),
  };
}

describe.each(SEEDS)('with seed %i', (seed) => {
  it.each(Object.entries(JOBS))(
    '%s stays finished, and runs next with the new content',
    async (name, how) => {
      const choices = fc.tuple(fc.constantFrom('config', 'secret'), fc.boolean());
      const [kind, isByDocker] = await draw(choices, seed * 100 + name.length);
      const isExternal = seed % 2 === 0;
      const { must, set, deploy, job, seenBy } = shop(how, kind, isExternal);
      deploy();
      const { generation } = job();
      set('second', isByDocker);
      expect([job().generation, seenBy('web')]).toEqual([generation, 'second']);
      deploy('job:ok-1', 'first', CONFIRM_ALL);
      expect([job().generation, seenBy('web')]).toEqual([generation, isExternal ? 'second' : 'first']);

      set('third');
      const run = oneOffSpec(job().spec, {}, 'a');
      must(deploying(null, [run]));
      must(deploying('copy', [{ ...job().spec, Name: 'copy' }], { exact: true }));
      expect([run.Name, 'copy', 'job'].map(seenBy)).toEqual(['third', 'third', 'first']);
      for (const service of ['job', 'db']) {
        set(service);
        must({ command: 'update', service, change: { force: true } });
        expect(seenBy('job')).toBe(service);
      }
      set('last');
      deploy(isExternal ? 'job:ok-2' : 'job:ok-1', 'last');
      expect(seenBy('job')).toBe('last');
    },
  );
});

it.each([
  ['is under way', 'none', 'job:ok-500', 'first', 'first'],
  ['has failed', 'none', 'job:fail-1', 'first', 'second'],
  ['keeps trying', 'on-failure', 'job:fail-1', 'second', 'second'],
] as const)('a migration that %s', (_, restart, image, afterSet, afterDeploy) => {
  const { set, deploy, seenBy } = shop({ restart, isAwaited: true }, 'secret', true);
  deploy(image);
  set('second');
  expect(seenBy('job')).toBe(afterSet);
  deploy(image);
  expect(seenBy('job')).toBe(afterDeploy);
});

it('the migration of a release that was rolled back stays finished', () => {
  const { must, set, deploy, job } = shop(JOBS['a migration']!, 'secret', false);
  deploy();
  deploy('job:ok-2', 'second');
  must({ command: 'rollbackStack', stack: 'shop' });
  const { generation } = job();
  set('third');
  expect(job().generation).toBe(generation);
});

it.each([
  ['job:ok-1', false, 'second'],
  ['job:fail-1', false, 'second'],
  ['job:ok-1', true, 'first'],
])(
  '`docker stack deploy` repeats %s only for a changed file of its own; external: %s',
  (image, isExternal, seen) => {
    const { set, deploy, stackDeploy, job, seenBy } = shop({ restart: 'none' }, 'config', isExternal);
    deploy(image);
    const { generation } = job();
    set('by hand');
    stackDeploy(image, 'first');
    expect(job().generation).toBe(generation);
    stackDeploy(image, 'second');
    expect(seenBy('job')).toBe(seen);
  },
);
