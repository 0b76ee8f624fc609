/** Turns the secrets of a repository into the files, variables and flags that restic needs. */
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import { repositoryFault, repositoryKind } from '../../../protocol/base/formats/backups.ts';

/** a tmpfs of the container */
const SECRETS = '/run/restic';
/** Where a repository that is a local folder is mounted in restic's container. */
export const REPO_MOUNT = '/repository';

export interface ResticCredentials {
  files: Record<string, string>;
  env: Record<string, string>;
  flags: string[];
}

const PEM = /-----BEGIN [A-Z0-9 ]+-----[\s\S]*?-----END [A-Z0-9 ]+-----/g;

function split(credentials: string | null): { blocks: string[]; lines: string[] } {
  // UTF-16 without a byte order mark arrives with a zero beside each letter.
  const text = (credentials ?? '').replaceAll('\0', '').replace(/\r\n?/g, '\n');
  const lines = text
    .replace(PEM, '')
    .split('\n')
    .map((line) => line.trim());
  return { blocks: text.match(PEM) ?? [], lines: lines.filter((line) => line && !line.startsWith('#')) };
}

const HEADING = /^\[\s*(?:profile\s+)?(.*?)\s*\](?:\s*[#;].*)?$/;

/**
 * Reads the format of `~/.aws/credentials`. Returns the lines above all profiles, and the lines of the only
 * or the default profile.
 */
function ofOneProfile(lines: readonly string[]): string[] {
  const profiles = new Set(lines.flatMap((line) => HEADING.exec(line)?.[1] ?? []));
  if (profiles.size > 1 && !profiles.has('default'))
    throw new Error('the credentials for S3 have several profiles, and none is [default]: keep only one');
  const chosen: string[] = [];
  let isChosen = true;
  for (const line of lines) {
    const profile = HEADING.exec(line)?.[1];
    if (profile !== undefined) isChosen = profiles.size === 1 || profile === 'default';
    else if (isChosen && !line.startsWith(';')) chosen.push(line);
  }
  return chosen;
}

/** Reads `KEY=VALUE`. A comment after the value begins with a space, as in a shell. */
function pairOf(line: string): [key: string, value: string] | null {
  const [, key, written = ''] = /^(?:export\s+)?([\w.-]+)\s*=(.*)$/.exec(line) ?? [];
  const quoted = /^\s*(["'])(.*?)\1(?:\s+[#;].*)?$/.exec(written)?.[2];
  return key === undefined ? null : [key, quoted ?? written.replace(/(?<=\S)\s+[#;].*/, '').trim()];
}

/**
 * Returns the variable for a key, which Amazon's files write in lower case. Undefined if restic has no use
 * for it.
 */
const variableOf = (key: string): string | undefined =>
  /^aws_[a-z_]+$/i.test(key) ? key.toUpperCase() : key.toLowerCase() === 'region' ? 'AWS_REGION' : undefined;

/**
 * Both keys are required. Without them restic would ask the metadata service of a cloud for the keys of the
 * host.
 */
function forS3(credentials: string | null): ResticCredentials {
  const { blocks, lines } = split(credentials);
  const env: Record<string, string> = {};
  const flags: string[] = [];
  let hasUnknown = false;
  for (const line of ofOneProfile(lines)) {
    const [key = '', value = ''] = pairOf(line) ?? [];
    const variable = variableOf(key);
    if (variable !== undefined) env[variable] = value;
    else if (/^s3\.[a-z-]+$/.test(key)) flags.push('--option', `${key}=${value}`);
    // `aws configure` writes `output`, which concerns only Amazon's own program.
    else if (key.toLowerCase() !== 'output') hasUnknown = true;
  }
  if (hasUnknown || !env.AWS_ACCESS_KEY_ID || !env.AWS_SECRET_ACCESS_KEY)
    throw new Error(
      'the credentials for S3 must be lines such as AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=..., and include both',
    );
  // Amazon's own tools prefer the first name, and restic reads only the second.
  if (env.AWS_REGION) env.AWS_DEFAULT_REGION ??= env.AWS_REGION;
  if (blocks.length === 0) return { env, files: {}, flags };
  const ca = `${SECRETS}/ca.pem`;
  return { env, files: { [ca]: `${blocks.join('\n')}\n` }, flags: [...flags, '--cacert', ca] };
}

function forSftp(credentials: string | null): ResticCredentials {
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

/** Throws a one-line error, which quotes no secret, if the address or the credentials are invalid. */
export function resticCredentials({ to, password, credentials }: ResticRepo): ResticCredentials {
  const fault =
    repositoryFault(to) ?? (password.trim() === '' ? 'the password of the repository is empty' : null);
  if (fault) throw new Error(fault);
  const kind = repositoryKind(to);
  const { files, env, flags }: ResticCredentials =
    kind === 'folder' ? { files: {}, env: {}, flags: [] } : { s3: forS3, sftp: forSftp }[kind](credentials);
  const file = `${SECRETS}/password`;
  return {
    files: { ...files, [file]: password },
    env: { ...env, RESTIC_REPOSITORY: kind === 'folder' ? REPO_MOUNT : to, RESTIC_PASSWORD_FILE: file },
    flags,
  };
}
