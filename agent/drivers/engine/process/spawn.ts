import { type ChildProcess, spawn } from 'node:child_process';
import { accessSync, closeSync, constants, openSync, statSync } from 'node:fs';
import { delimiter, isAbsolute, resolve } from 'node:path';
import type { ContainerPlan, PortPlan } from '../../../../protocol/base/engine.ts';
import { RESET_OOM_SCORE_SH } from '../../../base/system/oom.ts';
import type { StdioPipes } from './attach.ts';
import { type ProcessRecord, processFilePaths } from './state.ts';

/**
 * Wrapper script around the command. The shell writes its pid and then the exit code to a file, so that both
 * outlive the agent. A stop signals the whole process group, so the shell must survive the signal to write
 * the code. At the end the shell kills all processes that the command has left behind. The shell's own
 * messages ("Terminated") are kept out of the container's output.
 */
const WRAPPER = [
  RESET_OOM_SCORE_SH,
  'trap : HUP INT QUIT USR1 USR2 PIPE ALRM TERM',
  'echo "$$" >&3',
  'exec 4>&2 2>/dev/null',
  '(exec "$@" 2>&4 3>&- 4>&-)',
  'echo "$?" >&3',
  'kill -KILL 0',
].join('\n');

/**
 * Environment of the container: a few variables of the agent, those of the plan, and the ports to listen on.
 */
export function processEnvironment(plan: ContainerPlan, ports: PortPlan[]): Record<string, string> {
  const env: Record<string, string> = {};
  for (const name of ['PATH', 'HOME', 'USER', 'LANG', 'TZ']) {
    const value = process.env[name];
    if (value !== undefined) env[name] = value;
  }
  if (plan.options.Hostname) env.HOSTNAME = plan.options.Hostname;
  for (const entry of plan.env) {
    const equals = entry.indexOf('=');
    if (equals > 0) env[entry.slice(0, equals)] = entry.slice(equals + 1);
  }
  // Processes share the host's ports, so they must listen on the published number.
  for (const { target, published } of ports) env[`PORT_${target}`] = String(published);
  const first = ports[0];
  if (first) env.PORT = String(first.published);
  return env;
}

/**
 * The command and its arguments, with the full path of the program. Throws one line if there is no command.
 */
export function resolveCommand(
  plan: ContainerPlan,
  env: Record<string, string>,
  workingDir: string,
): string[] {
  const [program, ...rest] = [...(plan.command ?? []), ...(plan.args ?? [])];
  if (program === undefined) {
    throw new Error(
      `no command is set for image ${plan.image}, and the process engine cannot run images: give the service a command`,
    );
  }
  const folders = program.includes('/') ? [workingDir] : (env.PATH ?? '').split(delimiter).filter(isAbsolute);
  const found = folders.map((folder) => resolve(folder, program)).find(isExecutable);
  if (!found) throw new Error(`command not found on this host: ${program}`);
  return [found, ...rest];
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/** Reads a user: "1000" or "1000:1000". */
export function parseUidGid(user: string | undefined): { uid?: number; gid?: number } {
  if (!user) return {};
  const [, uid, gid] = user.match(/^(\d+)(?::(\d+))?$/) ?? [];
  if (!uid) throw new Error(`user ${user}: the process engine accepts numbers only, as in 1000 or 1000:1000`);
  return { uid: Number(uid), gid: Number(gid ?? uid) };
}

/** Starts the process in its own session, so that it survives the agent. Rejects if it cannot start. */
export function spawnContainerProcess(
  folder: string,
  stored: ProcessRecord,
  command: string[],
  pipes?: StdioPipes['stdio'],
): Promise<ChildProcess> {
  const files = processFilePaths(folder);
  const outputs = [files.stdout, files.stderr, files.status].map((file) => openSync(file, 'a', 0o600));
  const { uid, gid, env, workingDir: cwd, instance } = stored;
  try {
    const child = spawn('/bin/sh', ['-c', WRAPPER, `shoal-${instance}`, ...command], {
      cwd,
      env,
      detached: true,
      stdio: pipes ? [...pipes, outputs[2]] : ['ignore', ...outputs],
      ...(uid === undefined ? {} : { uid }),
      ...(gid === undefined ? {} : { gid }),
    });
    child.unref();
    return new Promise((started, failed) => {
      child.once('spawn', () => started(child));
      child.once('error', (err) => failed(new Error(`cannot start ${command[0]}: ${err.message}`)));
    });
  } finally {
    for (const output of outputs) closeSync(output);
    pipes?.[1].destroy();
    pipes?.[2].destroy();
  }
}
