// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
/** Flags, `COMPOSE_*` variables and `.env` choose files, variables, profiles and the name of the stack. */
import { describe, expect, it } from 'vitest';
import { UsageError } from '../../../cli/base/failure.ts';
import { load, mistakes, type Options, withKeys } from './load-text.ts';

const imagesOf = (options: Options) =>
  load([], { ...options, flags: { files: undefined, ...options.flags } }).services.map(
    ({ TaskTemplate }) => TaskTemplate.ContainerSpec.Image,
  );
const image = (name: string) => `services: {web: {image: "${name}"}}`;

describe('files', () => {
  it('without a choice are compose.yaml and the override file beside it', () => {
    const beside = { 'compose.yml': image('one'), 'docker-compose.yml': image('old') };
    expect(imagesOf({ beside })).toEqual(['one:latest']);
    expect(imagesOf({ beside: { ...beside, 'compose.override.yaml': image('two') } })).toEqual([
      'two:latest',
    ]);
    expect(() => imagesOf({})).toThrow(UsageError);
  });

  it('are chosen by -f, then by COMPOSE_FILE of the caller or of .env', () => {
    const beside = {
      'a.yml': image('a'),
      'sub/b.yml': image('${B:-b}'),
      'sub/.env': 'B=beside',
      '.env': 'COMPOSE_FILE=a.yml',
    };
    expect(imagesOf({ beside })).toEqual(['a:latest']);
    expect(imagesOf({ beside, env: { COMPOSE_FILE: 'a.yml:sub/b.yml' } })).toEqual(['b:latest']);
    const env = { COMPOSE_FILE: 'sub/b.yml', COMPOSE_PATH_SEPARATOR: ',' };
    expect(imagesOf({ beside, env })).toEqual(['beside:latest']);
    expect(imagesOf({ beside, env, flags: { files: ['a.yml'] } })).toEqual(['a:latest']);
  });
});

describe('variables', () => {
  const beside = {
    'compose.yml': image('${A}-${B:-none}'),
    '.env': 'A=env',
    '1.env': 'A=1\nB=1',
    '2.env': 'B=2',
  };

  it('come from .env, or from the files that --env-file or COMPOSE_ENV_FILES names', () => {
    expect(imagesOf({ beside })).toEqual(['env-none:latest']);
    expect(imagesOf({ beside, flags: { envFiles: ['1.env', '2.env'] } })).toEqual(['1-2:latest']);
    expect(imagesOf({ beside, env: { COMPOSE_ENV_FILES: '1.env,2.env' } })).toEqual(['1-2:latest']);
    expect(imagesOf({ beside, env: { A: 'caller' }, flags: { envFiles: ['1.env'] } })).toEqual([
      'caller-1:latest',
    ]);
  });

  it('in a file that does not exist are a mistake', () => {
    expect(mistakes(withKeys(), { flags: { files: ['a.yaml'], envFiles: ['none.env'] } })).toEqual([
      'none.env: there is no such file',
    ]);
  });
});

describe('profiles', () => {
  const text =
    'services: {a: {image: a}, b: {image: b, profiles: [dev]}, c: {image: c, profiles: [dev, test]}}';
  const namesOf = (options: Options) => load(text, options).services.map(({ Name }) => Name.slice(3));

  it.each([
    [{}, ['a']],
    [{ flags: { profiles: ['dev'] } }, ['a', 'b', 'c']],
    [{ flags: { profiles: ['test', 'other'] } }, ['a', 'c']],
    [{ flags: { profiles: ['*'] } }, ['a', 'b', 'c']],
    [{ env: { COMPOSE_PROFILES: 'test,other' } }, ['a', 'c']],
    [{ env: { COMPOSE_PROFILES: 'test' }, flags: { profiles: ['none'] } }, ['a']],
  ])('%j choose services', (options, names) => {
    expect(namesOf(options)).toEqual(names);
  });

  it('that hide all services are named', () => {
    expect(mistakes('services: {b: {image: b, profiles: [dev]}}')).toEqual([
      'a.yaml:1:1: services: all services belong to profiles; choose one, such as --profile dev',
    ]);
  });
});

describe('a service that waits for one of a profile', () => {
  it('says which profile to choose', () => {
    expect(mistakes('services: {a: {image: a, depends_on: [b]}, b: {image: b, profiles: [dev]}}')).toEqual([
      expect.stringContaining('b belongs to a profile: add --profile dev'),
    ]);
  });
});

describe('the name of the stack', () => {
  const text = `name: "\${N:-written}"\n${withKeys('environment: {P: "$COMPOSE_PROJECT_NAME"}')}`;
  const read = (env: Record<string, string>, stack?: string) => {
    const flags = { stack } as object;
    const loaded = load(text, { env, flags });
    return [loaded.stack, loaded.services[0]?.TaskTemplate.ContainerSpec.Env?.[0]];
  };

  it('comes from the command line, COMPOSE_PROJECT_NAME or the file, and files can use it', () => {
    expect(read({})).toEqual(['written', 'P=written']);
    expect(read({ N: 'filled' })).toEqual(['filled', 'P=filled']);
    expect(read({ COMPOSE_PROJECT_NAME: 'caller' })).toEqual(['caller', 'P=caller']);
    expect(read({ COMPOSE_PROJECT_NAME: 'caller' }, 'given')).toEqual(['given', 'P=given']);
  });
});

describe('label_file', () => {
  it('adds labels, and those of the service win', () => {
    const beside = { 'one.env': 'a=1\nb=1', 'two.env': 'b=2' };
    const text = withKeys('label_file: [one.env, two.env]', 'labels: {a: own}');
    expect(load(text, { beside }).services[0]?.TaskTemplate.ContainerSpec.Labels).toMatchObject({
      a: 'own',
      b: '2',
    });
    expect(mistakes(withKeys('label_file: none.env'))).toEqual([
      'a.yaml:4:17: services.web.label_file: none.env: there is no such file; create the file',
    ]);
  });
});
