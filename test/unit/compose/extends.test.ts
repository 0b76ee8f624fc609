// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
/** `extends`, `include`, and the tags `!reset` and `!override`. */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { load, mistakes } from './load-text.ts';

const containerOf = ({ TaskTemplate }: ServiceSpec) => TaskTemplate.ContainerSpec;

describe('extends', () => {
  it('begins with another service of the file, and its own keys win', () => {
    const text = [
      'services:',
      '  web: {extends: {service: base}, environment: {B: 2}}',
      '  lone: {image: lone}',
      '  base: {extends: root, user: u, environment: {A: 1, B: 1}}',
      '  root: {image: root, hostname: h}',
    ].join('\n');
    const { services } = load(text);
    expect(services.map(({ Name }) => Name)).toEqual(['st_web', 'st_lone', 'st_base', 'st_root']);
    expect(containerOf(services[0]!)).toMatchObject({
      Image: 'root:latest',
      Hostname: 'h',
      User: 'u',
      Env: ['A=1', 'B=2'],
    });
  });

  it("takes a service of another file, whose paths begin at that file's folder", () => {
    const text = 'services: {web: {extends: {file: common/base.yml, service: app}, command: run}}';
    const beside = {
      'common/base.yml':
        'services: {app: {image: "${TAG}", env_file: app.env, volumes: ["./data:/data"]}, other: }',
      'common/app.env': 'A=1',
      '.env': 'TAG=one',
    };
    const { services } = load(text, { beside });
    expect(services).toHaveLength(1);
    const container = containerOf(services[0]!);
    expect(container).toMatchObject({ Image: 'one:latest', Args: ['run'], Env: ['A=1'] });
    expect(container['Mounts']).toMatchObject([{ Source: expect.stringMatching(/\/common\/data$/) }]);
  });

  it.each([
    ['{service: none}', "a.yaml:1:27: services.web.extends: a.yaml has no service 'none'"],
    ['{file: b.yml, service: x}', 'a.yaml:1:27: services.web.extends: b.yml: there is no such file'],
    [
      '{file: b.yml}',
      'a.yaml:1:27: services.web.extends: expected service, the name of the service to extend',
    ],
    ['web', 'a.yaml:1:17: services.web.extends: the service extends itself'],
  ])('%s is a mistake', (value, line) => {
    expect(mistakes(`services: {web: {extends: ${value}, image: b}}`)).toEqual([line]);
  });
});

describe('include', () => {
  const beside = {
    'db/compose.yml':
      'name: other\nservices: {db: {image: "${DB}", volumes: [data:/data]}}\nvolumes: {data: }',
    'db/.env': 'DB=own',
    'other.env': 'DB=given',
  };
  const images = (text: string, env = {}) =>
    load(text, { beside, env }).services.map((spec) => containerOf(spec).Image);

  it.each([
    ['[db/compose.yml]', 'own:latest'],
    ['[{path: db/compose.yml}]', 'own:latest'],
    ['[{path: [db/compose.yml], env_file: other.env}]', 'given:latest'],
    ['[{path: db/compose.yml, project_directory: ., env_file: [other.env]}]', 'given:latest'],
  ])('%s adds the services of other projects, with their own variables', (value, image) => {
    const text = `include: ${value}\nservices: {web: {image: web}}`;
    expect(images(text)).toEqual([image, 'web:latest']);
    expect(images(text, { DB: 'caller' })).toEqual(['caller:latest', 'web:latest']);
  });

  it('lets the file change what it includes', () => {
    const text = 'include: [db/compose.yml]\nservices: {db: {image: mine}}';
    const [db, ...others] = load(text, { beside }).services;
    expect(others).toEqual([]);
    expect(containerOf(db!)).toMatchObject({ Image: 'mine:latest', Mounts: [{ Target: '/data' }] });
  });

  it('names the place that names a missing file', () => {
    expect(mistakes('include: [none.yml]\nservices: {web: {image: b}}')).toEqual([
      'a.yaml:1:11: include: none.yml: there is no such file',
    ]);
  });

  it('names a file that includes itself', () => {
    expect(mistakes('include: [a.yaml]\nservices: {web: {image: b}}')).toContain(
      'a.yaml:1:11: include: a.yaml includes itself',
    );
  });
});

describe('the tags of later files', () => {
  const base = 'services: {web: {image: b, ports: ["80:80"], environment: {A: 1, B: 1}}, db: {image: b}}';
  const portsOf = (over: string) =>
    load([base, `services: {web: {${over}}}`]).services[0]?.EndpointSpec?.Ports?.map(
      (port) => port.TargetPort,
    );

  it('drop the value of earlier files, or replace it whole', () => {
    expect(portsOf('ports: ["81:81"]')).toEqual([80, 81]);
    expect(portsOf('ports: !override ["81:81"]')).toEqual([81]);
    expect(portsOf('ports: !reset []')).toBeUndefined();
    expect(portsOf('ports: !reset null')).toBeUndefined();
  });

  it('work on any level', () => {
    const over = 'services: {db: !reset null, web: {environment: {A: !reset null}}}';
    const { services } = load([base, over]);
    expect(services.map(containerOf)).toMatchObject([{ Env: ['B=1'] }]);
  });

  it('belong before a list, not in it', () => {
    expect(mistakes('services: {web: {image: b, ports: [!reset 80]}}')).toEqual([
      'a.yaml:1:43: services.web.ports: put !reset before the whole list, not in it',
    ]);
  });

  it('work on an extended service', () => {
    const text = 'services: {a: {image: b, ports: [80]}, c: {extends: a, ports: !override [81]}}';
    expect(load(text).services[1]?.EndpointSpec?.Ports).toMatchObject([{ TargetPort: 81 }]);
  });
});
