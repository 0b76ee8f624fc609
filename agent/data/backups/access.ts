/** Turns the secrets of a repository into the files, variables and flags that restic needs. */
import type { Repository } from '../../../protocol/base/contract/backups.ts';
import { addressFault, kindOfAddress } from '../../../protocol/base/formats/backups.ts';

/** a tmpfs of the container */
const SECRETS = '/run/restic';
/** the place of a folder repository in the container */
export const FOLDER = '/repository';

export interface Access {
  files: Record<string, string>;
  env: Record<string, string>;
  flags: string[];
}

const PEM = /-----BEGIN [A-Z0-9 ]+-----[\s\S]*?-----END [A-Z0-9 ]+-----/g;

function split(credentials: string | null): { blocks: string[]; lines: string[] } {
  const text = (credentials ?? '').replaceAll('\r', '');
  const lines = text
    .replace(PEM, '')
    .split('\n')
    .map((line) => line.trim());
  return { blocks: text.match(PEM) ?? [], lines: lines.filter((line) => line && !line.startsWith('#')) };
}

/** Both keys are required. Without them restic would ask the metadata service of a cloud for the keys of the host. */
function forS3(credentials: string | null): Access {
  const { blocks, lines } = split(credentials);
  const options = lines.filter((line) => /^s3\.[a-z-]+=\S+$/.test(line));
  const flags = options.flatMap((option) => ['--option', option]);
  const pairs = lines
    .filter((line) => !options.includes(line))
    .map((line) => /^(?:export +)?(AWS_[A-Z_]+) *= *(["']?)(.*)\2$/.exec(line));
  const env = Object.fromEntries(pairs.flatMap((pair) => (pair ? [[pair[1], pair[3]]] : [])));
  if (pairs.includes(null) || !env.AWS_ACCESS_KEY_ID || !env.AWS_SECRET_ACCESS_KEY)
    throw new Error(
      'the credentials for S3 must be lines such as AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=..., and include both',
    );
  // Amazon's own tools prefer the first name, and restic reads only the second.
  if (env.AWS_REGION) env.AWS_DEFAULT_REGION ??= env.AWS_REGION;
  if (blocks.length === 0) return { env, files: {}, flags };
  const ca = `${SECRETS}/ca.pem`;
  return { env, files: { [ca]: `${blocks.join('\n')}\n` }, flags: [...flags, '--cacert', ca] };
}

function forSftp(credentials: string | null): Access {
  const { blocks, lines } = split(credentials);
  const key = blocks.find((block) => block.includes('PRIVATE KEY'));
  if (!key) throw new Error('the credentials for SFTP must contain an SSH private key without a passphrase');
  const options = {
    IdentityFile: `${SECRETS}/key`,
    UserKnownHostsFile: `${SECRETS}/known_hosts`,
    StrictHostKeyChecking: lines.length > 0 ? 'yes' : 'accept-new',
    BatchMode: 'yes',
    LogLevel: 'ERROR',
    ConnectTimeout: '20',
    ServerAliveInterval: '30',
  };
  const words = Object.entries(options).map(([name, value]) => `-o${name}=${value}`);
  return {
    env: {},
    files: { [options.IdentityFile]: `${key}\n`, [options.UserKnownHostsFile]: `${lines.join('\n')}\n` },
    flags: ['--option', `sftp.args=${words.join(' ')}`],
  };
}

/** Throws one line, which quotes no secret. */
export function accessTo({ to, password, credentials }: Repository): Access {
  const fault =
    addressFault(to) ?? (password.trim() === '' ? 'the password of the repository is empty' : null);
  if (fault) throw new Error(fault);
  const kind = kindOfAddress(to);
  const { files, env, flags }: Access =
    kind === 'folder' ? { files: {}, env: {}, flags: [] } : { s3: forS3, sftp: forSftp }[kind](credentials);
  const file = `${SECRETS}/password`;
  return {
    files: { ...files, [file]: password },
    env: { ...env, RESTIC_REPOSITORY: kind === 'folder' ? FOLDER : to, RESTIC_PASSWORD_FILE: file },
    flags,
  };
}
