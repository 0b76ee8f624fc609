// The action's key ends with the job. The ssh agent is real, and the release is a stand-in.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { createLaptop } from '../../hosts/laptop.ts';
import { run } from '../../hosts/run.ts';
import { REPOSITORY } from '../../releases.ts';
import { VERSION } from './published.ts';
import { runJob } from './runner.ts';

const VALUES = {
  'github.server_url': 'https://localhost',
  'github.action_repository || github.repository': REPOSITORY,
};

it('after a job, no process offers its key', async () => {
  const { dir, env } = await createLaptop(mkdtempSync(join(tmpdir(), 'shoal-action-')));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'bin/curl'), '#!/bin/sh\n', { mode: 0o755 });
  writeFileSync(join(dir, 'bin/shoal'), '#!/bin/sh\n', { mode: 0o755 });
  const read = (name: string): string => readFileSync(join(dir, name), 'utf8');
  const inputs = { hosts: 'ssh://shoal@localhost', key: read('user'), 'known-hosts': read('known') };
  const steps = [
    { uses: `${REPOSITORY}@v${VERSION}`, with: inputs },
    { run: 'ssh-add -l >&2; echo "$SSH_AGENT_PID $SSH_AUTH_SOCK"' },
  ];
  const job = await runJob(JSON.stringify({ jobs: { deploy: { steps } } }), VALUES, dir, env);
  expect(job).toMatchObject({ code: 0, stderr: expect.stringContaining('ED25519') });
  const [pid, SSH_AUTH_SOCK = ''] = job.stdout.trim().split(' ');
  const isRunning = () => tryOr('', () => readFileSync(`/proc/${pid}/cmdline`, 'utf8')).includes('ssh-agent');
  onTestFinished(() => {
    if (isRunning()) process.kill(Number(pid));
  });
  expect(await run(['ssh-add', '-l'], { env: { SSH_AUTH_SOCK } })).toMatchObject({ code: 2 });
  await expect.poll(isRunning, { timeout: 30_000 }).toBe(false);
});
