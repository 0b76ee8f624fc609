/** Finds and reads the certificates for an engine at `tcp://`, by the variables of Docker's own client. */
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** Undefined: no TLS. */
export const dockerCertFolder = ({
  DOCKER_TLS_VERIFY,
  DOCKER_CERT_PATH,
}: NodeJS.ProcessEnv): string | undefined =>
  DOCKER_CERT_PATH || (DOCKER_TLS_VERIFY ? join(homedir(), '.docker') : undefined);

/** Throws one line if a file is missing. */
export function readDockerCerts(folder: string): Record<'ca' | 'cert' | 'key', string> {
  const read = (name: string): string => {
    try {
      return readFileSync(join(folder, `${name}.pem`), 'utf8');
    } catch (error) {
      throw new Error(
        `cannot read ${join(folder, `${name}.pem`)} (${Object(error).code}): DOCKER_CERT_PATH must name a folder with ca.pem, cert.pem and key.pem`,
      );
    }
  };
  return { ca: read('ca'), cert: read('cert'), key: read('key') };
}
