/**
 * Raises what tests of the console need: real agents with the process engine, `shoal console` as a process,
 * and Chromium.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import axe from 'axe-core';
import { type Browser, chromium, type Page } from 'playwright-core';
import { createClient } from '../../cli/connection/client/client.ts';
import { killHard, processContainers } from '../../cli/demo/processes.ts';
import {
  createHost,
  endAgent,
  endAll,
  type Host,
  inviteOf,
  LAUNCHER,
  on,
  startAgent,
  until,
} from '../cli/hosts.ts';
import { usersFlags } from '../cli/user-socket.ts';
import { CHROMIUM } from './chromium.ts';

const WAIT_MS = 60_000;

export interface RunningConsole {
  /** the printed link, with the token */
  url: string;
  process: ChildProcess;
  /** its standard error so far */
  told(): string;
  close(): Promise<void>;
}

export interface Bed {
  /** h1, h2, ...; the console uses h1 until it fails */
  hosts: (Host & { agent: ChildProcess })[];
  console: RunningConsole;
  browser: Browser;
  page: Page;
  /** uncaught errors of pages, and violations of the content policy */
  faults: string[];
  /** Loads an address such as `#/hosts/h1` anew, as a bookmark does. */
  open(address: string): Promise<Page>;
  /** Runs a command on h1, and returns its output. Throws if it fails. */
  shoal(...args: string[]): Promise<string>;
  /**
   * Deploys the text of a compose file. The process engine runs `command` on this machine, whatever the
   * image.
   */
  deploy(stack: string, compose: string, ...flags: string[]): Promise<string>;
  /** Kills the agent and the tasks of a host. */
  kill(name: string): Promise<void>;
  close(): Promise<void>;
}

/** Starts `shoal console` on a free port. Throws its error line if it ends. */
export async function startConsole(flags: string[], env: NodeJS.ProcessEnv = {}): Promise<RunningConsole> {
  const child = spawn(LAUNCHER, ['console', '--port', '0', ...flags], {
    env: { PATH: process.env.PATH, ...env },
  });
  let told = '';
  child.stderr.on('data', (chunk) => {
    told += chunk;
  });
  const closed = once(child, 'close');
  const [url] = await Promise.race([once(createInterface(child.stdout), 'line'), closed]);
  if (typeof url !== 'string') throw new Error(told);
  const close = async (): Promise<void> => {
    child.kill();
    await closed;
  };
  return { url, process: child, told: () => told, close };
}

export const socketFlags = (hosts: readonly Host[]): string[] =>
  hosts.flatMap(({ socket }) => ['--socket', socket]);

export const launchBrowser = (): Promise<Browser> => chromium.launch({ executablePath: CHROMIUM });

/** Opens a tab in a browser profile of its own. */
export async function newTab(browser: Browser): Promise<Page> {
  // The published console of a test has a self-signed certificate.
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, ignoreHTTPSErrors: true });
  page.setDefaultTimeout(WAIT_MS);
  return page;
}

/**
 * Loads an address anew. Chromium drops a pending request, also to 127.0.0.1, when a test beside it raises or
 * ends a host. No page can repeat the request for its own document, so this does.
 */
export async function visit(page: Page, url: string): Promise<void> {
  await page.goto('about:blank');
  try {
    await page.goto(url);
  } catch (error) {
    if (!String(error).includes('ERR_NETWORK_CHANGED')) throw error;
    // Chromium shows its error page only afterwards, which would interrupt the next try.
    await page.waitForURL(/^chrome-error:/);
    await visit(page, url);
  }
}

/** Opens a printed link in a new tab. */
export async function openLink(browser: Browser, url: string, faults: string[] = []): Promise<Page> {
  const page = await newTab(browser);
  page.on('pageerror', (error) => faults.push(error.stack ?? error.message));
  page.on('console', (message) => {
    if (/Content Security Policy|Trusted/.test(message.text())) faults.push(message.text());
  });
  await visit(page, url);
  await page.waitForURL(({ pathname }) => pathname === '/');
  return page;
}

/** Returns what axe-core finds serious or critical on the page, one line each. */
export async function seriousFindings(page: Page): Promise<string[]> {
  await page.evaluate(`window.axe || (() => { ${axe.source} })()`);
  const { violations } = await page.evaluate<axe.AxeResults>("axe.run({ resultTypes: ['violations'] })");
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .flatMap(({ id, nodes }) => nodes.map(({ html, failureSummary }) => `${id}: ${html}: ${failureSummary}`));
}

async function must(host: Host, ...args: string[]): Promise<string> {
  const { code, out, err } = await on(host, ...args);
  if (code !== 0) throw new Error(`shoal ${args.join(' ')}: ${out}${err}`);
  return out;
}

async function raiseMesh(count: number): Promise<Bed['hosts']> {
  const places: Host[] = [];
  for (let number = 1; number <= count; number++) places.push(await createHost(`h${number}`));
  const hosts = await Promise.all(
    places.map(async (host) => ({
      ...host,
      agent: await startAgent(host, ['--socket', host.socket, ...usersFlags(host.dir)]),
    })),
  );
  const first = hosts[0]!;
  await must(first, 'init');
  for (const host of hosts.slice(1)) await must(host, 'join', await inviteOf(first));
  await until('h1 hears all hosts', async () => {
    const { data } = await createClient(first.socket).call('GET /hosts', {});
    return data.filter(({ state, engine }) => state === 'alive' && engine !== '').length === count;
  });
  return hosts;
}

/** One process can raise one bed. */
export async function raiseConsole(count = 3): Promise<Bed> {
  const undo: (() => Promise<void>)[] = [endAll];
  const close = async (): Promise<void> => {
    for (const step of undo.splice(0)) await step();
  };
  try {
    const hosts = await raiseMesh(count);
    const served = await startConsole(socketFlags(hosts));
    undo.unshift(served.close);
    const browser = await launchBrowser();
    undo.unshift(() => browser.close());
    const faults: string[] = [];
    const page = await openLink(browser, served.url, faults);
    return { hosts, console: served, browser, page, faults, close, ...actionsOn(hosts, page, served.url) };
  } catch (error) {
    await close();
    throw error;
  }
}

function actionsOn(
  hosts: Bed['hosts'],
  page: Page,
  url: string,
): Pick<Bed, 'open' | 'shoal' | 'deploy' | 'kill'> {
  const first = hosts[0]!;
  return {
    async open(address) {
      await visit(page, `${new URL(url).origin}/${address}`);
      return page;
    },
    shoal: (...args) => must(first, ...args),
    deploy(stack, compose, ...flags) {
      const file = join(first.dir, `${stack}.yml`);
      writeFileSync(file, compose);
      return must(first, 'deploy', '-f', file, ...flags, stack);
    },
    async kill(name) {
      const { agent, dir } = hosts.find((host) => host.name === name)!;
      await endAgent(agent, 'SIGKILL');
      for (const pid of processContainers(join(dir, 'data'))) killHard(-pid);
    },
  };
}

/** Waits until the page is live, and returns the host that it names. */
export const servingHost = async (page: Page): Promise<string> =>
  (await page.locator('.view-age .live').textContent())!.split(/\s/).at(-1)!;
