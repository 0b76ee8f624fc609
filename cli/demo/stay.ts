/** `npm start`: shows what runs and how to try it out, and stays until Ctrl-C. */
import { once } from 'node:events';
import { run as shoal } from '../main.ts';
import { COMPOSE_FILE, type Host, type Run } from './run.ts';
import { COUNTER, fetchTask, resolveTasks, SERVICE, srvNameOf, urlOf } from './service.ts';
import type { Out } from './steps.ts';
import { until } from './wait.ts';

const SERVE_MS = 30_000;

export const runInteractive = async (
  run: Run,
  variables: Record<string, string>,
  link: string,
  out: Out & { once: (event: 'drain', listener: () => void) => unknown },
  signal: AbortSignal,
): Promise<void> => {
  const [host] = run.hosts;
  if (!host) throw new Error('the demo has no running host');
  const url = await until('a task answers over HTTP', SERVE_MS, signal, () => firstUrl(host, SERVICE));
  await until('the counter answers over HTTP', SERVE_MS, signal, () => firstUrl(host, COUNTER));
  const env = { ...process.env, SHOAL_SOCKET: host.socket };
  for (const command of ['hosts', 'ps']) {
    out.write(`\n$ shoal ${command}\n`);
    await shoal([command], { stdout: out, stderr: out, env, cwd: process.cwd() });
  }
  out.write(`\n${playground(run, host, url, variables).join('\n')}\n`);
  out.write(`\nOpen the console, and pull the plug of a host there:\n${link}\n\nCtrl-C removes all of it.\n`);
  await ended(signal);
};

const firstUrl = async (host: Host, service: string): Promise<string | undefined> => {
  const [endpoint] = await resolveTasks(host.dnsPort, service);
  if (!endpoint) return undefined;
  await fetchTask(endpoint);
  return urlOf(endpoint);
};

const playground = (run: Run, host: Host, url: string, variables: Record<string, string>): string[] => {
  const given = Object.entries({ SHOAL_SOCKET: host.socket, ...variables }).map(
    ([name, value]) => `${name}=${value}`,
  );
  const counter = `http://127.0.0.1:${variables.SHOAL_DEMO_PORT}/`;
  const dig = `dig @127.0.0.1 -p ${host.dnsPort} +short`;
  const last = run.hosts.at(-1);
  const rows: [label: string, text: string][] = [
    ['A task', `curl ${url}`],
    ['A count', `curl ${counter}   (kept in a volume: it survives npx shoal restart demo_counter)`],
    ['Names', `${dig} ${SERVICE}`],
    ['', `${dig} SRV ${srvNameOf(SERVICE)}`],
    ['The CLI', `export ${given.join(' ')}`],
    ['', 'npx shoal ps; npx shoal scale web=5; npx shoal why web.1'],
    ['', `npx shoal deploy -f ${COMPOSE_FILE}`],
    ['Sockets', run.hosts.map(({ socket }) => socket).join(' ')],
    ['An agent', `kill -9 ${last?.agentPid}   (the agent of ${last?.name}; its tasks keep serving)`],
  ];
  return rows.map(([label, text]) => `${label.padEnd(10)} ${text}`);
};

/** Waits for the signal. The timer keeps the process alive even when no agent is left. */
const ended = async (signal: AbortSignal): Promise<void> => {
  const timer = setInterval(() => undefined, 60_000);
  if (!signal.aborted) await once(signal, 'abort');
  clearInterval(timer);
};
