/** The agent's pages for monitoring: /healthz and /metrics. */
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePorts } from '../../cli/demo/ports.ts';
import { createHost, deploy, endAll, type Host, on, startAgent, until } from './hosts.ts';

let host: Host;
let agent: ChildProcess;
let base = '';

beforeAll(async () => {
  host = await createHost('pages');
  const [port] = await freePorts(1);
  base = `http://127.0.0.1:${port}`;
  agent = await startAgent(host, ['--socket', host.socket, '--http', `127.0.0.1:${port}`]);
});

afterAll(endAll);

const page = async (path: string, method = 'GET'): Promise<{ status: number; text: string }> => {
  const answer = await fetch(`${base}${path}`, { method });
  return { status: answer.status, text: await answer.text() };
};

const sample = (text: string, name: string): string | undefined =>
  text.split('\n').find((line) => line.startsWith(`${name} `));

it('/healthz names each fault, and is ok when there is none', async () => {
  expect(await page('/healthz')).toEqual({ status: 503, text: 'not a member of a mesh yet\n' });
  expect(await on(host, 'init')).toMatchObject({ code: 0 });
  await until('it is healthy', async () => (await page('/healthz')).status === 200);
});

/** CPU time of all threads of the agent, which the kernel counts in hundredths of a second. */
const cpuSeconds = (): number => {
  const fields = readFileSync(`/proc/${agent.pid}/stat`, 'utf8').split(') ')[1]!.split(' ');
  return (Number(fields[11]) + Number(fields[12])) / 100;
};

it('/metrics has the CPU time since the start of the agent, even at the first scrape', async () => {
  const before = cpuSeconds();
  const counted = Number(sample((await page('/metrics')).text, 'process_cpu_seconds_total')?.split(' ')[1]);
  expect(counted).toBeGreaterThan(before - 0.05);
  expect(counted).toBeLessThan(cpuSeconds() + 0.05);
});

it('/metrics counts restarts of tasks, and the time since an update last replaced one', async () => {
  const value = async (name: string, service: string): Promise<number> =>
    Number(
      sample((await page('/metrics')).text, `shoal_service_${name}{service="test_${service}"}`)?.split(
        ' ',
      )[1],
    );
  expect(await deploy(host, 'job', 'replicated', 'exec sleep 1000')).toMatchObject({ code: 0 });
  expect(await value('task_restarts_total', 'job')).toBe(0);
  expect(await value('update_waiting_seconds', 'job')).toBe(0);
  const unwell = 'test: ["CMD", "false"], interval: 100ms, retries: 1';
  const file = join(host.dir, 'job.yml');
  const paused = readFileSync(file, 'utf8').replace(
    'deploy: {',
    'deploy: {update_config: {failure_action: pause}, ',
  );
  writeFileSync(file, `${paused}    healthcheck: { ${unwell} }\n`);
  expect(await on(host, 'deploy', '-d', '-f', file, 'test')).toMatchObject({ code: 0 });
  await until('it was tried again', async () => (await value('task_restarts_total', 'job')) >= 1);
  await until('the update waits', async () => (await value('update_waiting_seconds', 'job')) >= 1);
  expect(await on(host, 'rm', '--stack', 'test')).toMatchObject({ code: 0 });
});

it('/metrics lists hosts and services, and drops removed ones', async () => {
  expect(await deploy(host, 'web', 'global', 'while :; do sleep 0.2; done')).toMatchObject({ code: 0 });
  const { status, text } = await page('/metrics');
  expect(status).toBe(200);
  expect(sample(text, 'shoal_service_tasks_running{service="test_web"}')).toMatch(/ 1$/);
  expect(sample(text, 'shoal_hosts{state="alive"}')).toMatch(/ 1$/);
  expect(sample(text, 'shoal_dns_stale_seconds')).toMatch(/ \d/);
  expect(sample(text, 'shoal_dns_questions{outcome="reply"}')).toMatch(/ \d+$/);
  const cpu = (from: string): number => Number(sample(from, 'process_cpu_seconds_total')?.split(' ')[1]);
  expect(cpu((await page('/metrics')).text)).toBeGreaterThanOrEqual(cpu(text));
  expect(cpu(text)).toBeGreaterThan(0);
  expect(await on(host, 'rm', '--stack', 'test')).toMatchObject({ code: 0 });
  await until('the service is gone', async () => !(await page('/metrics')).text.includes('test_web'));
});

it('the agent refuses other paths and methods', async () => {
  expect(await page('/')).toMatchObject({ status: 404 });
  expect(await page('/constructor')).toMatchObject({ status: 404 });
  expect(await page('/healthz', 'POST')).toMatchObject({ status: 405 });
});
