/** Finds every place where the tables of Compose keys allow text, and makes a service with a mark there. */
import { SERVICE_SETTINGS } from '../../../cli/compose/keys/own.ts';
import { SECTIONS } from '../../docs/pages/compose.ts';
import { load, mistakes } from '../../unit/compose/load-text.ts';

export interface Place {
  /** such as `healthcheck.test` */
  key: string;
  service: string;
  /** a Compose file with that one service */
  file(mark: string): object;
  /** the value that a program gets from this place */
  value(mark: string): string;
}

export const MARKS = /zq7-mark-\d+-v\d/g;
export const markOf = ({ service }: Pick<Place, 'service'>, version: number): string =>
  `zq7-mark-${service.replace(/\D/g, '')}-v${version}`;

/** The caller's variable that has a mark as its value. */
export const variableOf = (mark: string): string => `WORD_${mark.split('-')[2]}`;

/** The first of these forms that a key accepts is used. */
const FORMS = (mark: string): unknown[] => [
  { 'a.b': mark },
  ['CMD', 'run', '--word', mark],
  [mark],
  mark,
  `/${mark}`,
  [`/${mark}`],
  [`${mark}:10.0.0.1`],
  [`label=user:${mark}`],
  [`node.labels.a != ${mark}`],
  [{ spread: `node.labels.${mark}` }],
];

/** What the other keys of an entry need to be valid. */
const ENTRIES: Record<string, (name: string) => object> = {
  'volumes[]': (name) => ({ type: 'volume', source: name, target: '/data' }),
  'ports[]': () => ({ target: 80 }),
  healthcheck: () => ({ test: 'true' }),
  logging: () => ({ driver: 'json-file' }),
};

function nested(path: string[], value: unknown, name: string): object {
  const [first = '', ...rest] = path;
  const inner = rest.length > 0 ? { ...ENTRIES[first]?.(name), ...nested(rest, value, name) } : value;
  return { [first.replace('[]', '').replace('NAME', name)]: first.endsWith('[]') ? [inner] : inner };
}

function fileWith(section: string, path: string, name: string, value: unknown): object {
  const set = nested(path.split('.'), value, name);
  const file = (keys: object, top: object = {}) => ({
    services: { [name]: { image: 'app', ...keys } },
    ...top,
  });
  if (section === 'Networks') return file({ networks: [name] }, { networks: { [name]: set } });
  if (section === 'Volumes') return file({ volumes: [`${name}:/data`] }, { volumes: { [name]: set } });
  if (section === 'Configs and secrets') return file({ configs: [name] }, { configs: { [name]: set } });
  if (section === 'Services: configs and secrets')
    return file({ configs: [{ source: name, ...set }] }, { configs: { [name]: { content: 'a' } } });
  const [top = ''] = /^(volumes|networks)(?=\[|\.)/.exec(path) ?? [];
  return file(set, top ? { [top]: { [name]: {} } } : {});
}

/** Returns the value with the mark, as shoal stores it. */
function storedValue(file: object, mark: string): string | undefined {
  const text = JSON.stringify(file);
  if (mistakes(text, { isUnprintable: true }).length > 0) return undefined;
  const { services, files } = load(text, { isUnprintable: true });
  const stored = JSON.stringify([services, files.map(({ content = '' }) => atob(content))]);
  return new RegExp(`[^"=]*${mark}[^"\\\\]*`).exec(stored)?.[0];
}

const withVolume = (keys: object) => ({ volumes: { share: keys } });

/** Places into which Compose fills a variable, where only that origin tells the value from its text. */
export const FILLED: Record<string, (variable: string) => [service: object, top?: object]> = {
  'a variable as an argument': (variable) => [{ command: `login admin ${variable}` }],
  'a variable in a script': (variable) => [{ entrypoint: ['sh', '-c', `echo ${variable} | login`] }],
  'a variable in a health check': (variable) => [{ healthcheck: { test: `curl web/ping/${variable}` } }],
  'a variable in a variable': (variable) => [{ environment: { HEADER: `Bearer ${variable}` } }],
  'a variable in a label': (variable) => [{ labels: { login: `admin ${variable}` } }],
  'a variable in a config': (variable) => [
    { configs: ['login'] },
    { configs: { login: { content: `port 6379\nrequirepass ${variable}\n` } } },
  ],
};

/** Places in which a program finds its value within a longer text, and those that no table has. */
const INSIDE: Record<string, (mark: string) => [service: object, top?: object]> = {
  'a shell command': (mark) => [{ command: ['sh', '-c', `serve -q --word ${mark} --port 80`] }],
  'a shell health check': (mark) => [{ healthcheck: { test: `redis-cli -a '${mark}' ping` } }],
  'a URL in a command': (mark) => [{ command: `serve db://app:${mark}@db/shop` }],
  'a URL in a variable': (mark) => [{ environment: { DB: `db://app:${mark}@db/shop` } }],
  'the options of a share': (mark) => [
    { volumes: ['share:/share'] },
    withVolume({
      driver_opts: { type: 'cifs', device: '//nas.test/share', o: `user=a,word=${mark},vers=3` },
    }),
  ],
  'a secret': (mark) => [{ secrets: ['key'] }, { secrets: { key: { environment: mark } } }],
  ...Object.fromEntries(
    Object.entries(FILLED).map(([key, keys]) => [key, (mark: string) => keys(`\${${variableOf(mark)}}`)]),
  ),
};

const insidePlaces = (): Place[] =>
  Object.entries(INSIDE).map(([key, keys], at) => {
    const service = `s${900 + at}`;
    const file = (mark: string): object => {
      const [own, top] = keys(mark);
      return { services: { [service]: { image: 'app', ...own } }, ...top };
    };
    return { key, service, file, value: (mark) => mark };
  });

export function findPlaces(): Place[] {
  const keys = Object.entries(SECTIONS)
    .filter(([section]) => section !== 'Top level' && section !== 'Services: build')
    .flatMap(([section, tables]) =>
      Object.entries(tables).flatMap(([start, table]) =>
        Object.entries(table).flatMap(([key, { verdict }]) =>
          verdict === 'honoured' ? { section, path: start + key } : [],
        ),
      ),
    );
  const own = Object.keys(SERVICE_SETTINGS).map((key) => ({ section: 'Services', path: `x-shoal.${key}` }));
  const found = [...keys, ...own].flatMap(({ section, path }, at) => {
    const service = `s${at}`;
    const mark = markOf({ service }, 0);
    const form = FORMS(mark).findIndex((value) => storedValue(fileWith(section, path, service, value), mark));
    if (form < 0) return [];
    const file = (text: string): object => fileWith(section, path, service, FORMS(text)[form]);
    const stored = storedValue(file(mark), mark)!;
    const key = section.startsWith('Services') ? path : `${section}: ${path}`;
    return { key, service, file, value: (text: string) => stored.replace(mark, text) };
  });
  return [...found, ...insidePlaces()];
}
