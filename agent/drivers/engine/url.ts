/** Reads the engine's address as operators write it. */
import type { DockerTarget } from './docker/connection.ts';
import { dockerCertFolder, readDockerCerts } from './docker/tls.ts';

export type EngineAddress =
  | { kind: 'none' }
  /** `dir` is empty if the agent chooses the folder */
  | { kind: 'process'; dir: string }
  | { kind: 'docker'; target: DockerTarget };

/** Accepts `unix:///path`, `tcp://host:port`, `process:DIR` or `none`. Throws one line for anything else. */
export function readEngineUrl(url: string, env = process.env): EngineAddress {
  if (url === 'none') return { kind: 'none' };
  if (url.startsWith('process:'))
    return { kind: 'process', dir: url.slice('process:'.length).replace(/^\/\/(?=\/)/, '') };
  const unix = url.match(/^unix:\/\/(\/.+)$/);
  if (unix?.[1]) return { kind: 'docker', target: { url, socketPath: unix[1] } };
  const tcp = url.match(/^tcp:\/\/(\[[0-9a-fA-F:]+\]|[^:/[\]]+):(\d{1,5})\/?$/);
  if (tcp?.[1] && tcp[2]) {
    const certificates = dockerCertFolder(env);
    if (certificates !== undefined) readDockerCerts(certificates);
    const target = { url, host: tcp[1].replace(/[[\]]/g, ''), port: Number(tcp[2]) };
    return { kind: 'docker', target: certificates === undefined ? target : { ...target, certificates } };
  }
  throw new Error(`--engine ${url}: use unix:///path/to/docker.sock, tcp://HOST:PORT, process:DIR or none`);
}
