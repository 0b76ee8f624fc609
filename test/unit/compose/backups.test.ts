import { describe, expect, it } from 'vitest';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { load, mistakes } from './load-text.ts';

const file = (top: string, volume = ''): string => `
services:
  db: {image: b, volumes: [data:/data]}
  cache: {image: b, volumes: [tmp:/data]}
  web: {image: b}
volumes: {data: {${volume}}, tmp: {}}
secrets: {pass: {content: hush}, keys: {external: true}}
${top}`;
const backup = (more = '', to = '/mnt/b'): string =>
  `x-shoal: {backup: {to: "${to}", schedule: "@daily", password: pass, ${more}}}`;
const labels = (text: string): unknown[] =>
  load(text).services.map(({ Labels }) => JSON.parse(Labels?.[BACKUP_LABEL] ?? 'null'));

describe('x-shoal.backup', () => {
  it('labels all services of a stack, sends the secret that none mounts, and changes no container', () => {
    const text = file(backup('keep: 3, exclude: [tmp], before: sync'));
    const { stack, files, services } = load(text);
    const shared = {
      to: '/mnt/b',
      schedule: '@daily',
      keep: { last: 3 },
      password: `${stack}_pass`,
      exclude: [`${stack}_tmp`],
    };
    expect(labels(text)).toEqual([[{ ...shared, before: 'sync' }], [shared], [shared]]);
    expect(files.map(({ name }) => name)).toEqual([`${stack}_pass`]);
    expect(services.map((one) => one.TaskTemplate)).toEqual(
      load(file('')).services.map((one) => one.TaskTemplate),
    );
  });

  it('excludes an anonymous volume by its service and path', () => {
    const text = file(backup('exclude: ["web:/cache/"]'));
    expect(labels(text)[0]).toMatchObject([{ exclude: [`${load(text).stack}_web:/cache`] }]);
  });

  it('takes `before_release` for a stack, leaves it out when it is off, and refuses it for a volume', () => {
    expect(labels(file(backup('before_release: true')))[0]).toMatchObject([{ beforeRelease: true }]);
    expect(labels(file(backup('before_release: false')))).toEqual(labels(file(backup())));
    expect(String(mistakes(file('', backup('before_release: true'))))).toContain('backup of a stack');
  });

  it('labels only the services that mount a volume', () => {
    const text = file('', backup('credentials: keys', 'sftp:me@there:/b'));
    expect(labels(text)).toMatchObject([
      [{ volume: `${load(text).stack}_data`, credentials: 'keys' }],
      null,
      null,
    ]);
  });

  it('is refused at a service, where it would save nothing', () => {
    expect(mistakes(`services: {db: {image: b, ${backup()}}}`)).toEqual([
      expect.stringContaining('move it under x-shoal of a volume'),
    ]);
  });

  it.each([
    [backup('', 's3://bucket/x'), 'x-shoal.backup.to: expected an address such as s3:'],
    [backup('', './here'), 'a folder that begins with /'],
    [backup('credentials: keys', 'sftp:me:hush@there:/b'), 'sftp:USER@HOST:/PATH'],
    [backup('', 's3:there/bucket'), 'S3 and SFTP need credentials'],
    [backup('credentials: hush'), 'credentials: expected the name of a secret'],
    [backup('keep: 0'), 'a number of backups, 1 or more'],
    [backup('keep: {dayly: 3}'), 'did you mean daily?'],
    [backup('timezone: Mars'), 'is not a time zone'],
    [backup('before: sync'), 'specify the service that runs it, as in before: {db: COMMAND}'],
    [backup('after: {web: sync}'), "'web' does not write to any volume that this backup covers"],
    [backup('exclude: ["wbe:/cache"]'), 'nor SERVICE:PATH'],
    [backup('exclude: [tpm]'), "'tpm' is neither a volume in this file"],
    ['x-shoal: {backup: {to: /b}}', 'expected schedule and password'],
    ['x-shoal: {backups: {to: /b}}', 'did you mean backup?'],
  ])('refuses %s', (top, message) => {
    const lines = mistakes(file(top));
    expect(lines).toEqual([expect.stringContaining(message)]);
    expect(lines.join()).not.toContain('hush');
  });
});
