/** Chooses the engine of the demo: the Docker engine of this machine, else the built-in one. */

import { messageOf } from '../base/failure.ts';
import { callDocker, type Docker, dockerAt } from './docker.ts';

const DEFAULT_URL = 'unix:///var/run/docker.sock';
const ASK_MS = 3_000;
const DOCKER_ARCH: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'arm64' };

export interface Engine {
  /** value for the agents' flag --engine */
  url: string;
  /** null for the process engine */
  docker: Docker | null;
  /** one line for the user */
  note: string;
}

/**
 * `chosen`: value of --engine. Throws one line if that engine cannot be used; without that flag the process
 * engine replaces it.
 */
export const chooseEngine = async (
  chosen: string | undefined,
  env: Readonly<Record<string, string | undefined>>,
): Promise<Engine> => {
  if (chosen === 'process:') return processEngine('chosen by --engine');
  const url = chosen ?? (env.DOCKER_HOST || DEFAULT_URL);
  const docker = dockerAt(url);
  const obstacle = docker
    ? await obstacleOf(docker)
    : 'it is not on this machine, or its address begins with neither unix:// nor tcp://';
  if (docker && obstacle === null) return { url, docker, note: `the Docker engine at ${url}` };
  const why = `the Docker engine at ${url} cannot be used: ${obstacle}`;
  if (chosen !== undefined) throw new Error(why);
  return processEngine(why);
};

const processEngine = (why: string): Engine => ({
  url: 'process:',
  docker: null,
  note: `the built-in process engine, which runs a service's command as processes of this machine (${why})`,
});

/** Reason why the demo's image cannot run on the engine, or null. */
const obstacleOf = async (docker: Docker): Promise<string | null> => {
  if (process.platform !== 'linux')
    return `the image contains this machine's Node, which runs only on ${process.platform}`;
  try {
    const { status, text } = await callDocker(docker, 'GET', '/version', { deadlineMs: ASK_MS });
    if (status !== 200) return `it answered ${status}`;
    const { Os, Arch }: { Os?: string; Arch?: string } = JSON.parse(text);
    const isSame = Os === 'linux' && Arch === DOCKER_ARCH[process.arch];
    return isSame ? null : `it runs on ${Os} ${Arch}, but this Node is built for linux ${process.arch}`;
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : '';
    if (code === 'ENOENT') return 'there is no such socket';
    if (code === 'EACCES') return 'this user may not use its socket';
    return code === 'ECONNREFUSED' ? 'nothing is listening there' : messageOf(error);
  }
};
