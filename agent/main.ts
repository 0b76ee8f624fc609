/**
 * Runs `shoal agent`: reads the settings, starts everything in one process and waits for a signal. Containers
 * run on after it.
 */

import type { Settings } from './base/settings.ts';
import { addressToAdvertise, defaultRouteDevice } from './base/system/address.ts';
import { errorText } from './base/system/error-text.ts';
import { createLog, type Log } from './base/system/log.ts';
import { protectFromOomKiller } from './base/system/oom.ts';
import { hasStoredHostAddress } from './features/joining/advertised.ts';
import { startApi } from './serve/api/server.ts';
import { serveMetricsToTasks } from './serve/http/for-services.ts';
import { startMetricsServer } from './serve/http/server.ts';
import { checkWritable, lockDataDir, makeFolderPrivate } from './startup/data-dir.ts';
import { startHostAgent } from './startup/host.ts';
import { agentHelpText, readAgentSettings, SettingsError } from './startup/settings.ts';

const MIN_NODE_MAJOR = 26;

async function main(): Promise<void> {
  if (Number(process.versions.node.split('.')[0]) < MIN_NODE_MAJOR) {
    throw new SettingsError(
      `Node.js ${process.versions.node} is too old: shoal needs ${MIN_NODE_MAJOR} or later`,
    );
  }
  const settings = readAgentSettings(process.argv.slice(2), process.env);
  if (!settings) {
    printHelp();
    return;
  }
  await run(settings);
}

/** Prints the help. A reader that closed the pipe early is no failure; a full disk is one. */
function printHelp(): void {
  process.stdout.on('error', (error) => {
    const isUnread = 'code' in error && error.code === 'EPIPE';
    if (!isUnread) process.stderr.write(`shoal agent: the output is cut off: ${error.message}\n`);
    process.exit(isUnread ? 0 : 1);
  });
  process.stdout.write(`${agentHelpText()}\n`);
}

async function run(settings: Settings): Promise<void> {
  protectFromOomKiller();
  checkWritable('data-dir', settings.dataDir, 0o700);
  checkWritable('run-dir', settings.runDir, 0o755);
  await lockDataDir(settings.dataDir);
  const log = createLog(settings.logLevel, settings.name);
  const exposed = makeFolderPrivate(settings.dataDir);
  if (exposed) log('warn', exposed);
  // Log a forgotten promise and go on: the bug should not take the host out of the mesh.
  process.on('unhandledRejection', (reason) =>
    log('error', 'an internal error was not handled: the agent keeps running', { reason: String(reason) }),
  );
  const host = await startHostAgent(settings, log);
  const api = await startApi(settings, host, log);
  const http = settings.http ? startMetricsServer(settings.http, host, log) : null;
  const stopServing = serveMetricsToTasks(host, log);
  const mesh = host.member?.identity.mesh ?? null;
  const next =
    mesh === null && settings.inviteFile === null
      ? ', but is not in a mesh yet: create one with `shoal init`, or join one with `shoal join INVITE`'
      : '';
  log('info', `agent is up${next}`, { socket: settings.socket, mesh });
  const stop = async (cause: string): Promise<void> => {
    log('info', 'the agent is shutting down; containers keep running', { cause });
    for (const server of [...api, http]) server?.close().closeAllConnections();
    stopServing();
    await host.close();
    process.exit();
  };
  if (settings.isAddressAwaited) awaitAddress(settings, log, () => void stop('restart for a new address'));
  process.once('SIGTERM', () => void stop('SIGTERM'));
  process.once('SIGINT', () => void stop('SIGINT'));
}

const LOOK_EVERY_MS = 5_000;

/**
 * Restarts the agent once this host has its network, since a host may boot before it after a power cut. Its
 * host record and its part of the overlay network contain the address.
 */
function awaitAddress({ listen, advertise, dataDir }: Settings, log: Log, restart: () => void): void {
  const timer = setInterval(() => {
    if (defaultRouteDevice() === undefined) return;
    clearInterval(timer);
    const address = addressToAdvertise(listen.address);
    if (address === advertise || hasStoredHostAddress(dataDir)) return;
    log(
      'warn',
      `this host got the address ${address} after its agent had started: the agent must restart to use it`,
    );
    if (isKeptRunning()) restart();
  }, LOOK_EVERY_MS);
}

/** True if systemd or a container engine starts the agent again after it ends. */
const isKeptRunning = (): boolean =>
  process.pid === 1 || (process.ppid === 1 && process.env['INVOCATION_ID'] !== undefined);

main().catch((error: unknown) => {
  process.stderr.write(`shoal agent: ${errorText(error)}\n`);
  process.exitCode = error instanceof SettingsError ? 2 : 1;
  setTimeout(() => process.exit(), 200).unref();
});
