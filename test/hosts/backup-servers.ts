// Real servers for backups, outside of a bed's hosts: rclone's S3 server, and OpenSSH's SFTP server.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { findSshd } from '../cli/sshd-program.ts';
import { type Bed, until } from './bed.ts';
import { condaProgram } from './conda.ts';
import { outsideOf } from './public/dns.ts';
import { HEAL_MS, must } from './run.ts';

export interface BackupServer {
  /** the value of `to` */
  to: string;
  /** the content of the secret `credentials` */
  credentials: string;
  /** the folder of this machine in which the repository lies */
  folder: string;
  close(): Promise<void>;
}

export const rclone = condaProgram('rclone', '1.73');

const folderFor = (bed: Bed, kind: string): string => mkdtempSync(join(dirname(bed.host(1).dir), `${kind}-`));

/** Returns the function that ends the server. */
async function serve(
  [command = '', ...args]: string[],
  host: string,
  port: number,
): Promise<() => Promise<void>> {
  const child = spawn(command, args, { stdio: 'ignore', env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' } });
  const exited = once(child, 'exit');
  await until(`${command} listens at port ${port}`, HEAL_MS, () => {
    if (child.exitCode !== null) throw new Error(`${command} ended with ${child.exitCode}`);
    const probe = connect(port, host);
    return once(probe, 'connect').then(
      () => probe.destroy(),
      () => null,
    );
  });
  return async () => {
    child.kill('SIGKILL');
    await exited;
  };
}

/**
 * `isTls`: the server has a certificate of its own, which the credentials name as their CA. It can open again
 * after `close`.
 */
export async function startS3(
  bed: Bed,
  port = 9000,
  isTls = false,
): Promise<BackupServer & { reopen(): Promise<void> }> {
  const fetched = await rclone.fetch();
  if (!fetched.ok) throw new Error(fetched.why);
  const [dir, host] = [folderFor(bed, 's3'), outsideOf(bed)];
  mkdirSync(join(dir, 'backups'));
  const flags = ['--addr', `${host}:${port}`, '--auth-key', 'tester,only-for-tests', '--config', '/dev/null'];
  const [key, certificate] = [join(dir, 'key.pem'), join(dir, 'certificate.pem')];
  if (isTls) {
    const request = `req -x509 -newkey ed25519 -nodes -days 2 -subj /CN=s3 -addext subjectAltName=IP:${host}`;
    await must(['openssl', ...request.split(' '), '-keyout', key, '-out', certificate]);
    flags.push('--cert', certificate, '--key', key);
  }
  const open = () => serve([rclone.path, 'serve', 's3', dir, ...flags], host, port);
  let close = await open();
  return {
    to: `s3:${isTls ? 'https' : 'http'}://${host}:${port}/backups/repository`,
    credentials: `AWS_ACCESS_KEY_ID=tester\nAWS_SECRET_ACCESS_KEY=only-for-tests\n${isTls ? readFileSync(certificate, 'utf8') : ''}`,
    folder: join(dir, 'backups/repository'),
    close: () => close(),
    reopen: async () => {
      close = await open();
    },
  };
}

export async function startSftp(bed: Bed, port = 2222): Promise<BackupServer> {
  const program = await findSshd();
  if ('why' in program) throw new Error(`sshd ${program.why}`);
  const [dir, host] = [folderFor(bed, 'sftp'), outsideOf(bed)];
  const file = (name: string): string => join(dir, name);
  for (const key of ['host', 'user'])
    await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', file(key)]);
  const settings = [
    ...[`ListenAddress ${host}:${port}`, `HostKey ${file('host')}`, `AuthorizedKeysFile ${file('user.pub')}`],
    ...['Subsystem sftp internal-sftp', 'ForceCommand internal-sftp', 'DisableForwarding yes'],
    ...['PidFile none', 'UsePAM no', 'StrictModes no', 'PermitRootLogin yes'],
    ...['PasswordAuthentication no', 'KbdInteractiveAuthentication no'],
  ];
  writeFileSync(file('sshd_config'), `${settings.join('\n')}\n`);
  // sshd needs this folder, which its service makes at each boot.
  mkdirSync('/run/sshd', { recursive: true });
  return {
    to: `sftp://root@${host}:${port}/${file('repository')}`,
    credentials: `${readFileSync(file('user'), 'utf8')}[${host}]:${port} ${readFileSync(file('host.pub'), 'utf8')}`,
    folder: file('repository'),
    close: await serve([...program.commandIn(dir), '-D', '-e', '-f', file('sshd_config')], host, port),
  };
}
