// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
/** Names, variables, merge keys and several files: what concerns more than a single key of a compose file. */
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { stackNameFault } from '../../../protocol/base/formats/stack-name.ts';
import { fileNote } from '../mesh/findings.ts';
import { load, type Options, withKeys } from './load-text.ts';

const only = (texts: string | string[], options: Options = {}): ServiceSpec => {
  const { services } = load(texts, options);
  expect(services).toHaveLength(1);
  return services[0]!;
};

const envOf = (text: string, options: Options = {}): string[] | undefined =>
  only(text, options).TaskTemplate.ContainerSpec.Env;

describe('the name of the stack', () => {
  const text = 'name: from-file\nservices: {web: {image: b}}';
  it('on the command line wins over the one in the file', () => {
    expect(load(text, { stack: 'given' }).services[0]?.Name).toBe('given_web');
    expect(load(text).services[0]?.Name).toBe('st_web');
  });
  it.each(['tasks', 'hosts', '12', '_a', 'a.b', ''])('cannot be %j', (name) => {
    expect(stackNameFault(name)).toBeTypeOf('string');
  });
  it.each(['shop', 'Shop-2', 'a_b'])('can be %j', (name) => {
    expect(stackNameFault(name)).toBeUndefined();
  });
});

describe('variables in a compose file', () => {
  const cases: [string, string][] = [
    ['$A', 'a'],
    ['${A}', 'a'],
    ['x${A}y$B.z', 'xay.z'],
    ['${A:-d}', 'a'],
    ['${EMPTY:-d}', 'd'],
    ['${EMPTY-d}', ''],
    ['${NONE-d}', 'd'],
    ['${NONE:-${A}b}', 'ab'],
    ['${NONE:-$${A}', '${A'],
    ['${A:+alt}', 'alt'],
    ['${EMPTY:+alt}', ''],
    ['${EMPTY+alt}', 'alt'],
    ['${NONE+alt}', ''],
    ['${A:?must}', 'a'],
    ['${EMPTY?must}', ''],
    ['$$A and $$', '$A and $'],
    ['${NONE:-a:-b}', 'a:-b'],
  ];
  it.each(cases)('%s -> %j', (written, value) => {
    const env = { A: 'a', B: '', EMPTY: '' };
    expect(envOf(withKeys('environment:', `  X: '${written}'`), { env })).toEqual([`X=${value}`]);
  });

  it('can stand for numbers, flags and ports too', () => {
    const text = withKeys('init: ${I}', 'ports: ["${P}:80"]', 'deploy: {replicas: "${N:-2}"}');
    const spec = only(text, { env: { I: 'true', P: '8080' } });
    expect(spec.TaskTemplate.ContainerSpec.Init).toBe(true);
    expect(spec.Mode).toEqual({ Replicated: { Replicas: 2 } });
    expect(spec.EndpointSpec?.Ports?.[0]?.PublishedPort).toBe(8080);
  });

  it.each(['platform', 'restart', 'container_name', 'network_mode', 'pid', 'ipc'])(
    'that leave %s empty leave it out',
    (key) => {
      const { services, notes } = load(withKeys(`${key}: "\${NONE:-}"`));
      expect([services, notes]).toEqual([load(withKeys()).services, []]);
    },
  );

  it('that are not set give a note with their place', () => {
    const { notes } = load(withKeys('environment: {X: "$NONE"}'));
    expect(notes).toMatchObject([{ at: { line: 4 }, key: 'services.web.environment.X' }]);
    expect(notes).toEqual([fileNote('unset-variable', 'NONE')]);
  });

  it("are taken from the caller's environment first, then from .env beside the file", () => {
    const beside = {
      '.env': '# a comment\nA=file\nB="two words" # why\nexport C=\'$A\'\nD=${A}-$B\nE=x # y\nF="a\\nb"\n',
    };
    const text = withKeys('environment: [A=$A, B=$B, C=$C, D=$D, E=$E, F=$F, B2]');
    expect(envOf(text, { env: { A: 'caller' }, beside })).toEqual([
      'A=caller',
      'B2',
      'B=two words',
      'C=$A',
      'D=caller-two words',
      'E=x',
      'F=a\nb',
    ]);
  });

  it('of a service get the value of the caller if the file has none', () => {
    expect(envOf(withKeys('environment: {A: , B: null, C: ""}'), { env: { A: '1' } })).toEqual([
      'A=1',
      'B',
      'C=',
    ]);
  });
});

describe('a value without quotes', () => {
  it('becomes the text that Docker makes of it, with a note if that differs from the file', () => {
    const text = withKeys(
      'environment: {A: 12e4567, B: 0755, C: 2026-12-21, D: True, E: 1:30, F: yes, G: "0755"}',
    );
    expect(envOf(text)).toEqual([
      'A=12e4567',
      'B=493',
      'C=2026-12-21 00:00:00 +0000 UTC',
      'D=true',
      'E=1:30',
      'F=yes',
      'G=0755',
    ]);
    expect(load(text).notes).toEqual([
      fileNote('yaml-type', /0755 as 493;/),
      fileNote('yaml-type', /2026-12-21 as 2026-12-21 00:00:00 \+0000 UTC;/),
      fileNote('yaml-type', /True as true;/),
    ]);
  });

  it('may be any number of YAML where a number is expected', () => {
    const spec = only(withKeys('ports: [0x50]', 'deploy: {replicas: 1_0}'));
    expect(spec.EndpointSpec?.Ports?.[0]?.TargetPort).toBe(80);
    expect(spec.Mode).toEqual({ Replicated: { Replicas: 10 } });
  });
});

describe('an entrypoint', () => {
  it.each(['""', '[]', '"  "'])('of %s resets that of the image and of earlier files', (empty) => {
    const { Command, Args } = only([
      withKeys('entrypoint: /start', 'command: a b'),
      withKeys(`entrypoint: ${empty}`),
    ]).TaskTemplate.ContainerSpec;
    expect({ Command, Args }).toEqual({ Command: [''], Args: ['a', 'b'] });
  });

  it('of null keeps that of the image', () => {
    expect(only(withKeys('entrypoint:')).TaskTemplate.ContainerSpec).not.toHaveProperty('Command');
  });
});

describe('a merge key (<<)', () => {
  it("never replaces the map's own keys, and earlier maps win over later ones", () => {
    const text = [
      'x-a: &a {image: a, user: "1", init: true}',
      'x-b: &b {image: b, user: "2", hostname: h}',
      'services: {web: {<<: [*b, *a], image: own}}',
    ].join('\n');
    const container = only(text).TaskTemplate.ContainerSpec;
    expect(container).toMatchObject({ Image: 'own:latest', User: '2', Hostname: 'h', Init: true });
  });
});

describe('with several compose files', () => {
  const base = withKeys(
    'command: run it',
    'environment: {A: 1, B: 1}',
    'ports: ["80:80"]',
    'healthcheck: {test: a, interval: 5s}',
    'deploy: {replicas: 1, labels: {l: a}, placement: {constraints: [node.id == a]}, resources: {limits: {memory: 1g}}}',
  );
  it('later ones win key by key, and add to ports and constraints', () => {
    const over = [
      'services:',
      '  web:',
      '    command: ["do"]',
      '    environment: [B=2, C=2]',
      '    ports: ["81:81", "80:80"]',
      '    healthcheck: {disable: true}',
      '    deploy: {replicas: 3, placement: {constraints: [node.id != b]}, resources: {limits: {cpus: "2"}}}',
      '  db: {image: db}',
    ].join('\n');
    const { services } = load([base, over]);
    expect(services.map(({ Name }) => Name)).toEqual(['st_web', 'st_db']);
    const [web] = services;
    expect(web?.TaskTemplate).toMatchObject({
      ContainerSpec: {
        Image: 'busybox:latest',
        Args: ['do'],
        Env: ['A=1', 'B=2', 'C=2'],
        Healthcheck: { Test: ['NONE'] },
      },
      Resources: { Limits: { NanoCPUs: 2e9, MemoryBytes: 1024 ** 3 } },
      Placement: { Constraints: ['node.id == a', 'node.id != b'] },
    });
    expect(web?.EndpointSpec?.Ports?.map(({ PublishedPort }) => PublishedPort)).toEqual([80, 81]);
    expect(web?.Labels).toMatchObject({ l: 'a' });
    expect(web?.Mode).toEqual({ Replicated: { Replicas: 3 } });
  });

  it('networks are merged field by field, with the aliases of services', () => {
    const base = [
      'services: {web: {image: b, networks: {back: {aliases: [a, b]}, front: }}}',
      'networks: {back: {name: shared}, front: }',
    ].join('\n');
    const over = [
      'services: {web: {networks: {back: {aliases: [b, c]}}}}',
      'networks: {back: {external: true}}',
    ].join('\n');
    expect(only([base, over]).Networks).toEqual([
      { Target: 'shared', Aliases: ['a', 'b', 'c'] },
      { Target: 'st_front' },
    ]);
    expect(only([base, 'services: {web: {networks: [back]}}']).Networks).toEqual([
      { Target: 'shared', Aliases: ['a', 'b'] },
      { Target: 'st_front' },
    ]);
  });

  it.each([
    ['{options: {max-file: "3"}}', { Name: 'local', Options: { 'max-size': '1m', 'max-file': '3' } }],
    ['{driver: local, options: {max-size: 2m}}', { Name: 'local', Options: { 'max-size': '2m' } }],
    ['{driver: syslog}', { Name: 'syslog' }],
  ])('logging %s changes options of the same driver', (logging, LogDriver) => {
    const first = withKeys('logging: {driver: local, options: {max-size: 1m}}');
    expect(only([first, withKeys(`logging: ${logging}`)]).TaskTemplate['LogDriver']).toEqual(LogDriver);
  });

  it('the same file twice changes nothing', () => {
    expect(load([base, base]).services).toEqual(load(base).services);
  });
});

describe('ports', () => {
  it('keep their name in the long form, and the engine chooses a port for `published: 0`', () => {
    const text = withKeys(
      'ports: [{name: http, target: 80, published: "8080", protocol: udp, mode: host}, {target: 81, published: 0}]',
    );
    expect(only(text).EndpointSpec).toEqual({
      Ports: [
        { Protocol: 'tcp', TargetPort: 81, PublishMode: 'host' },
        { Name: 'http', Protocol: 'udp', TargetPort: 80, PublishedPort: 8080, PublishMode: 'host' },
      ],
    });
  });
});

it.each([
  ['"8080:80"', 'ingress'],
  ['{target: 80, published: 8080}', 'ingress'],
  ['{target: 80, published: 8080, mode: host}', 'host'],
  ['"80"', 'host'],
  ['"127.0.0.1:8080:80"', 'host'],
])('port %s has the mode %s, as `docker stack deploy` means it', (port, PublishMode) => {
  expect(only(withKeys(`ports: [${port}]`)).EndpointSpec?.Ports).toMatchObject([{ PublishMode }]);
});

describe('a port at an address of the host', () => {
  it.each([
    ['"127.0.0.1:8080:80"', '127.0.0.1:8080:80/tcp', 8080],
    ['"127.0.0.1::80/udp"', '127.0.0.1::80/udp', undefined],
    ['"[::1]:8080:80"', '[::1]:8080:80/tcp', 8080],
    ['{host_ip: 127.0.0.1, target: 80, published: 8080}', '127.0.0.1:8080:80/tcp', 8080],
    ['"0.0.0.0:8080:80"', undefined, 8080],
    ['"${NONE:-}:8080:80"', undefined, 8080],
  ])('%s opens there only', (port, label, PublishedPort) => {
    const { EndpointSpec, TaskTemplate } = only(withKeys(`ports: [${port}]`));
    expect(TaskTemplate.ContainerSpec.Labels?.['shoal.port-addresses']).toBe(label);
    expect(EndpointSpec?.Ports).toEqual([
      expect.objectContaining({ TargetPort: 80, ...(PublishedPort && { PublishedPort }) }),
    ]);
  });

  it('may open at several of them', () => {
    const text = withKeys('ports: ["127.0.0.1:80:80", "10.0.0.5:80:80"]');
    const { EndpointSpec, TaskTemplate } = only(text);
    expect(EndpointSpec?.Ports).toHaveLength(1);
    expect(TaskTemplate.ContainerSpec.Labels?.['shoal.port-addresses']).toBe(
      '10.0.0.5:80:80/tcp,127.0.0.1:80:80/tcp',
    );
    expect(() => only(withKeys('ports: ["127.0.0.1:80:80", "80:80"]'))).toThrow('80/tcp is listed twice');
  });
});

describe('the restart policy', () => {
  it('`no` is applied, though `docker stack deploy` ignores it', () => {
    expect(only(withKeys('restart: no')).TaskTemplate.RestartPolicy).toEqual({ Condition: 'none' });
  });

  it('is taken whole, with times in nanoseconds', () => {
    const policy = '{condition: on-failure, delay: 1m30s, max_attempts: 4, window: 500ms}';
    expect(only(withKeys(`deploy: {restart_policy: ${policy}}`)).TaskTemplate.RestartPolicy).toEqual({
      Condition: 'on-failure',
      Delay: 90e9,
      MaxAttempts: 4,
      Window: 0.5e9,
    });
  });
});

describe('networks', () => {
  const networksOf = (text: string) => load(text, { stack: 'shop' }).services.map(({ Networks }) => Networks);

  it('belong to the stack unless they are external or have a name of their own', () => {
    const text = `
services:
  web: { image: b, networks: [front, back, default] }
  db: { image: b, networks: { back: { aliases: [sql, postgres] }, mine: } }
  lone: { image: b }
networks: { front: { external: true }, back: , mine: { name: ours } }`;
    expect(networksOf(text)).toEqual([
      [{ Target: 'front' }, { Target: 'shop_back' }, { Target: 'shop_default' }],
      [{ Target: 'ours' }, { Target: 'shop_back', Aliases: ['postgres', 'sql'] }],
      undefined,
    ]);
  });

  it('include `default` for a service that lists none, also if the file renames it', () => {
    const text = 'services: { web: { image: b } }\nnetworks: { default: { name: shared, external: true } }';
    expect(networksOf(text)).toEqual([[{ Target: 'shared' }]]);
  });

  it('of older files have their name below `external`', () => {
    const text = 'services: {web: {image: b, networks: [a]}}\nnetworks: {a: {external: {name: proxy}}}';
    expect(networksOf(text)).toEqual([[{ Target: 'proxy' }]]);
  });

  it('can be internal', () => {
    const text = 'services: {db: {image: b, networks: [back]}}\nnetworks: {back: {internal: true}}';
    expect(networksOf(text)).toEqual([[{ Target: 'shop_back', DriverOpts: { 'shoal.internal': 'true' } }]]);
  });

  it('must be declared in the file', () => {
    expect(() => networksOf('services: { web: { image: b, networks: [front] } }')).toThrow(
      /services\.web\.networks.*no network 'front'/,
    );
  });
});
