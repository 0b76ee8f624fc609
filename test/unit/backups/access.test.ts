import { expect, it } from 'vitest';
import { resticCredentials } from '../../../agent/data/backups/access.ts';
import { resticErrorMessage } from '../../../agent/data/backups/failure.ts';

const at = (to: string, credentials: string | null) => ({ to, password: 'hush', credentials });
const pem = (kind: string): string => `-----BEGIN ${kind}-----\nAAAA\n-----END ${kind}-----`;

it('reads keys for S3 as shells and Windows write them, and a CA', () => {
  const text = `# keys\r\nexport AWS_ACCESS_KEY_ID="a"\r\nAWS_SECRET_ACCESS_KEY=b=/+\r\n${pem('CERTIFICATE')}`;
  expect(resticCredentials(at('s3:store.test/bucket', text))).toMatchObject({
    env: { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b=/+' },
    flags: ['--cacert', expect.any(String)],
  });
});

it("hands Amazon's name of the region, and options for S3, on to restic", () => {
  const text = 'AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b\nAWS_REGION=north\ns3.bucket-lookup=dns';
  expect(resticCredentials(at('s3:store.test/bucket', text))).toMatchObject({
    env: { AWS_DEFAULT_REGION: 'north' },
    flags: ['--option', 's3.bucket-lookup=dns'],
  });
});

it.each([
  'AWS_ACCESS_KEY_ID=a  # note\nAWS_SECRET_ACCESS_KEY="b#c" # it\'s "old"',
  'AWS_ACCESS_KEY_ID=a\t# note\nAWS_SECRET_ACCESS_KEY=b#c',
  '\uFEFF[default]\r\n; note\r\naws_access_key_id = a ; note\r\naws_secret_access_key = b#c\r\nRegion = north\r\nOutput = json\r\n',
  '[backups]\naws_access_key_id=a\naws_secret_access_key=b#c',
  '[work]\nrole_arn = x\n[default]\naws_access_key_id=a\naws_secret_access_key=b#c\n[home]\naws_access_key_id=z',
])('reads the keys in %j', (text) => {
  expect(resticCredentials(at('s3:store.test/bucket', text)).env).toMatchObject({
    AWS_ACCESS_KEY_ID: 'a',
    AWS_SECRET_ACCESS_KEY: 'b#c',
  });
});

it('does not guess among profiles, or ignore a line that it does not know', () => {
  const keys = 'aws_access_key_id=a\naws_secret_access_key=b\n';
  const reading = (text: string) => () => resticCredentials(at('s3:store.test/bucket', text));
  expect(reading(`[work]\n${keys}[home]\n${keys}`)).toThrow('several profiles');
  expect(reading(`[default]\n${keys}role_arn = x`)).toThrow('must be lines such as');
});

it('refuses credentials that lack a key, and quotes none of them', () => {
  for (const text of ['AWS_ACCESS_KEY_ID=hush', 'hush', null])
    expect(() => resticCredentials(at('s3:store.test/bucket', text))).toThrow(/^(?!.*hush).*include both/);
  expect(() => resticCredentials(at('sftp:me@store.test:/b', 'ssh-ed25519 AAAA'))).toThrow(
    'an SSH private key',
  );
});

it("checks an SFTP server's key if the credentials name one", () => {
  const flags = (more: string) =>
    resticCredentials(at('sftp:me@store.test:/b', pem('OPENSSH PRIVATE KEY') + more)).flags.join();
  expect(flags('\nstore.test ssh-ed25519 AAAA')).toContain('StrictHostKeyChecking=yes');
  expect(flags('')).toContain('StrictHostKeyChecking=accept-new');
});

it('tells only the words of ssh when it cannot connect', () => {
  const errors =
    'subprocess ssh: ssh: Connection refused\nFatal: unable to start the sftp session, error: EOF\n';
  expect(resticErrorMessage(errors, 1, at('sftp:me@store.test:/b', null))).toBe(
    'the SFTP server cannot be used: ssh: Connection refused',
  );
});
