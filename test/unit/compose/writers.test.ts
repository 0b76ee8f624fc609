/** What one service writes is never copied to its readers, and they are told whose host to run on. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { loadCompose } from '../../../cli/compose/load.ts';

const root = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-writers-')));
const cwd = join(root, 'shop');
for (const name of ['nginx.conf', 'media/.gitkeep', 'media/img/logo', 'media2/a', 'links/a']) {
  mkdirSync(dirname(join(cwd, name)), { recursive: true });
  writeFileSync(join(cwd, name), name);
}
symlinkSync('media', join(cwd, 'current'));
symlinkSync('../media/img', join(cwd, 'links/img'));
afterAll(() => rmSync(root, { recursive: true }));

/** `front` mounts `read` read-only, and `app` has the keys of `writer`. */
function loaded(read: string, writer: object, reader: object = {}, top: object = {}) {
  const services = {
    front: { image: 'x', volumes: [`${read}:/a:ro`], ...reader },
    app: { image: 'x', ...writer },
  };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services, ...top }));
  const project = loadCompose({ cwd, env: { HOME: root } });
  expect(project.merged(project.services), 'the merged file').not.toBeNull();
  const label = project.services[0]!.Labels?.['shoal.reads-folders'];
  return {
    travels: project.files.length > 0,
    follows: label?.replaceAll(cwd, '.'),
    warnings: project.notes.filter(({ level }) => level !== 'info').map(({ message }) => message),
    compared: project.binds.map(({ written }) => written),
  };
}

const writing = (path: string) => ({ volumes: [`${path}:/b`] });

describe('a read-only mount', () => {
  it.each<[read: string, written: string, followed: string]>([
    ['./media', './media', './media'],
    ['./media/', './media2/../media', './media'],
    ['../shop/media', '~/shop/media', './media'],
    ['./media/img/logo', './media', './media'],
    ['./media', './media/img', './media/img'],
    ['./media', './media/missing/too', './media/missing/too'],
    ['./missing', './missing', './missing'],
    ['./current', './media', './media'],
    ['./media/img', './current', './current'],
    ['./media', './current/missing', './current/missing'],
    ['.', '.', '.'],
  ])('of %s stays, and follows the writer of %s', (read, written, followed) => {
    expect(loaded(read, writing(written))).toMatchObject({ travels: false, follows: `["${followed}"]` });
  });

  it('follows a writer by absolute paths too', () => {
    expect(loaded('/srv/media/img', writing('/srv/media')).follows).toBe('["/srv/media"]');
  });

  it.each(['.', '..', '~', '/', './media2', './media/img/../../media2'])(
    'travels beside a writer of %s',
    (written) => {
      expect(loaded('./media', writing(written))).toMatchObject({ travels: true, follows: undefined });
    },
  );

  it('travels beside another reader', () => {
    expect(loaded('./media', { volumes: ['./media:/b:ro'] }).travels).toBe(true);
  });

  it('does not follow a writer of the whole project', () => {
    expect(loaded('./missing', writing('.')).follows).toBeUndefined();
  });

  it('stays for a writer whose profile is not chosen', () => {
    const writer = { ...writing('./media'), profiles: ['tools'] };
    expect(loaded('./media', writer)).toMatchObject({ travels: false, follows: '["./media"]' });
  });

  it('stays if a symbolic link in it leads to written files', () => {
    expect(loaded('./links', writing('./media')).travels).toBe(false);
  });

  it('stays with a warning if it cannot follow the writer', () => {
    const everywhere = { deploy: { mode: 'global' } };
    const volumes = { media: { driver_opts: { type: 'none', o: 'bind', device: './media' } } };
    for (const result of [
      loaded('./media', writing('./media'), everywhere),
      loaded('./media', { ...writing('./media'), ...everywhere }),
      loaded('./media', writing('media'), {}, { volumes }),
    ]) {
      expect(result).toMatchObject({ travels: false, follows: undefined });
      expect(result.warnings).toContain(
        'front sees what app writes to ./media only on a host that runs both',
      );
    }
  });

  it('does not say where it runs if the file states the label', () => {
    const notesOf = (reader: object): string => {
      loaded('./media/img', writing('./media'), reader);
      return JSON.stringify(loadCompose({ cwd, env: {} }).notes);
    };
    expect(notesOf({})).toContain('run on the same host');
    expect(notesOf({ deploy: { labels: { 'shoal.reads-folders': '[]' } } })).not.toContain('the same host');
  });

  it('has each of its files compared with the hosts, but no placeholder', () => {
    expect(loaded('./media', writing('./media')).compared).toEqual(['./media/img/logo', './media']);
  });
});

it.each([
  ['configs', './media/img/logo'],
  ['secrets', '~/shop/media/img/logo'],
])('warns of %s whose file %s a service writes', (section, file) => {
  const warningsOf = (written: string): string =>
    loaded(
      './nginx.conf',
      writing(written),
      { [section]: ['logo'] },
      { [section]: { logo: { file } } },
    ).warnings.join('\n');
  expect(warningsOf('./media')).toContain(
    `app writes ./media, but ${file} is copied only when you deploy: to see its changes, mount ./media:/PATH:ro`,
  );
  for (const other of ['.', './media2']) expect(warningsOf(other)).not.toContain('only when you deploy');
});
