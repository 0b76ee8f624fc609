/**
 * The scrape configuration, alerts and dashboard of agent/serve/http, with a real agent and a real
 * Prometheus.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePorts } from '../../cli/demo/ports.ts';
import { findProgram } from '../packages.ts';
import { createHost, deploy, endAgent, endAll, type Host, on, startAgent, until } from './hosts.ts';

const FOLDER = join(import.meta.dirname, '../../agent/serve/http');
const read = (name: string): string => readFileSync(join(FOLDER, name), 'utf8');
const MANUAL = read('../../../docs/guides/monitoring.md');
const QUERIES: string[] = JSON.parse(read('dashboard.json')).panels.flatMap(
  ({ targets }: { targets: { expr: string }[] }) => targets.map(({ expr }) => expr),
);
const server = await findProgram('prometheus');
const promtool = await findProgram('promtool');

let host: Host;
let agentPort = 0;
let port = 0;
let prometheus: ChildProcess | undefined;

beforeAll(async () => {
  host = await createHost('watched');
  [agentPort = 0, port = 0] = await freePorts(2);
  await startAgent(host, ['--socket', host.socket, '--http', `127.0.0.1:${agentPort}`]);
  await on(host, 'init');
  await deploy(host, 'web', 'replicated', 'exec sleep 1000');
});
afterAll(async () => {
  if (prometheus) await endAgent(prometheus, 'SIGTERM');
  await endAll();
});

it('alerts, dashboard and manual name only metrics that the agent has', async () => {
  const text = await (await fetch(`http://127.0.0.1:${agentPort}/metrics`)).text();
  const known = new Set([...text.matchAll(/^# TYPE (\S+)/gm)].map(([, name]) => name));
  const named = [...`${read('alerts.yml')}${MANUAL}${QUERIES}`.matchAll(/\b(shoal|process)_\w+\b/g)];
  expect(named.length).toBeGreaterThan(QUERIES.length);
  expect(named.map(([name]) => name).filter((name) => !known.has(name))).toEqual([]);
});

interface Answer {
  data: { result: unknown[]; groups: { rules: { health: string }[] }[] };
}
const ask = async (path: string): Promise<Answer['data']> => {
  const answer: Answer = JSON.parse(await (await fetch(`http://127.0.0.1:${port}/api/v1/${path}`)).text());
  return answer.data;
};

it('Prometheus accepts the configuration and the alerts, and has data for every query of the dashboard', async ({
  skip,
}) => {
  if ('why' in server) return skip(server.why);
  if ('why' in promtool) return skip(promtool.why);
  const folder = join(host.dir, 'prometheus');
  mkdirSync(folder);
  cpSync(join(FOLDER, 'alerts.yml'), join(folder, 'alerts.yml'));
  const page = /```yaml\n(# prometheus\.yml\n.*?)```/s.exec(MANUAL)?.[1] ?? '';
  const targets = page.replace(/targets: .*/, `targets: ['127.0.0.1:${agentPort}']`);
  writeFileSync(
    join(folder, 'prometheus.yml'),
    `global: { scrape_interval: 1s, evaluation_interval: 1s }\n${targets}`,
  );
  expect(
    execFileSync(promtool.path, ['check', 'config', 'prometheus.yml'], {
      cwd: folder,
      env: promtool.env,
      encoding: 'utf8',
    }),
  ).toMatch(/5 rules found/);
  const flags = {
    'config.file': 'prometheus.yml',
    'storage.tsdb.path': 'data',
    'web.listen-address': `127.0.0.1:${port}`,
  };
  const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
  prometheus = spawn(server.path, args, { cwd: folder, env: server.env, stdio: 'ignore' });
  for (const query of QUERIES)
    await until(query, async () => (await ask(`query?query=${encodeURIComponent(query)}`)).result.length > 0);
  await until('the alerts are evaluated', async () => {
    const { groups } = await ask('rules');
    return groups.flatMap(({ rules }) => rules).every(({ health }) => health === 'ok');
  });
});
