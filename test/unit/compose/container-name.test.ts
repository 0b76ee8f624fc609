// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
/** `container_name` is one more name of the service in DNS. */
import { describe, expect, it } from 'vitest';
import { fileNote } from '../mesh/findings.ts';
import { load, mistakes, withKeys } from './load-text.ts';

const networksOf = (texts: string | string[]) => load(texts, { env: { NAME: 'one' } }).services[0]!.Networks;
const notesOf = (text: string) => load(text).notes;

describe('container_name', () => {
  it.each<[keys: string[], networks: object[]]>([
    [['container_name: site'], [{ Target: 'st_default', Aliases: ['site'] }]],
    [['container_name: ${NAME}-${NONE:-x}'], [{ Target: 'st_default', Aliases: ['one-x'] }]],
    [['container_name: site', 'deploy: {replicas: 3}'], [{ Target: 'st_default', Aliases: ['site'] }]],
    [
      ['container_name: site', 'networks: {default: , back: {aliases: [site, a]}}', 'x-a: {}'],
      [
        { Target: 'back', Aliases: ['a', 'site'] },
        { Target: 'st_default', Aliases: ['site'] },
      ],
    ],
  ])('with %j is an alias on each network of the service', (keys, networks) => {
    expect(networksOf(`${withKeys(...keys)}networks: {back: {external: true}}`)).toEqual(networks);
  });

  it('of a later file replaces that of an earlier one', () => {
    const over = 'services: {web: {container_name: two}}';
    expect(networksOf([withKeys('container_name: one'), over])).toEqual([
      { Target: 'st_default', Aliases: ['two'] },
    ]);
  });

  it('gives a note that containers have other names', () => {
    expect(notesOf(withKeys('container_name: site'))).toEqual([fileNote('dns-only', '`shoal exec`')]);
  });

  it('only gives that note if it is the name of the service', () => {
    const text = withKeys('container_name: web');
    expect(load(text).services).toEqual(load(withKeys()).services);
    expect(notesOf(text)).toEqual(notesOf(withKeys('container_name: site')));
  });

  it.each([
    ['tasks', 'tasks .*reserved'],
    ['db', 'db .*another service'],
  ])('%s has no effect, and a note says why', (name, note) => {
    const text = `${withKeys(`container_name: ${name}`)}  db: {image: b}`;
    expect(notesOf(text)).toEqual([fileNote('no-effect', note)]);
    expect(networksOf(text)).toBeUndefined();
  });

  it('that is wrong or used twice is a mistake', () => {
    expect(mistakes(withKeys('container_name: a b'))).toEqual([
      "a.yaml:4:21: services.web.container_name: expected a name of letters, digits, '_', '.' and '-', found 'a b'",
    ]);
    expect(mistakes(`${withKeys('container_name: x')}  db: {image: b, container_name: x}`)).toEqual([
      'a.yaml:5:34: services.db.container_name: web has the name x too; choose another',
    ]);
  });
});
