// Makes a certificate that is its own root.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * `names` as openssl takes them: `DNS:example.test,IP:10.0.0.1`. The files lie in a new folder below `dir`.
 */
export function selfSigned(dir: string, names: string, curve = 'P-256') {
  const folder = mkdtempSync(join(dir, 'certificate-'));
  const [certFile, keyFile] = [join(folder, 'cert.pem'), join(folder, 'key.pem')];
  const how = `req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:${curve} -subj /O=Test -days 90`;
  const where = ['-addext', `subjectAltName=${names}`, '-out', certFile, '-keyout', keyFile];
  execFileSync('openssl', [...how.split(' '), ...where], { stdio: 'pipe' });
  return { certFile, keyFile, cert: readFileSync(certFile, 'utf8'), key: readFileSync(keyFile, 'utf8') };
}
