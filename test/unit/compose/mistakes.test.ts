// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
/** Each mistake in a compose file gives one line with file, line, column, key and what is expected. */
import { describe, expect, it } from 'vitest';
import { load, mistakes, withKeys } from './load-text.ts';

describe('a mistake in a service gives one line (`image:` is on line 3)', () => {
  const cases: [string[], string][] = [
    [['imagee: x'], 'a.yaml:4:5: services.web.imagee: unknown key; did you mean image?'],
    [['volume: [a]'], 'a.yaml:4:5: services.web.volume: unknown key; did you mean volumes?'],
    [
      ['credential_specs: {}'],
      'a.yaml:4:5: services.web.credential_specs: unknown key; did you mean credential_spec? That is not supported yet; remove it: it only applies to Windows',
    ],
    [['frobnicate: 1'], 'a.yaml:4:5: services.web.frobnicate: unknown key'],
    [
      ['replicas: 2'],
      'a.yaml:4:5: services.web.replicas: unknown key; did you mean services.web.deploy.replicas?',
    ],
    [['env: {A: b}'], 'a.yaml:4:5: services.web.env: unknown key; did you mean environment?'],
    [
      ['deploy: {image: x}'],
      'a.yaml:4:14: services.web.deploy.image: unknown key; did you mean services.web.image?',
    ],
    [
      ['healthcheck: {curl: x}'],
      'a.yaml:4:19: services.web.healthcheck.curl: unknown key; expected disable, interval, retries, start_interval, start_period, test, timeout',
    ],
    [
      ['deploy: {replica: 2}'],
      'a.yaml:4:14: services.web.deploy.replica: unknown key; did you mean replicas?',
    ],
    [
      ['deploy:', '  replicas: two'],
      "a.yaml:5:17: services.web.deploy.replicas: expected a whole number, 0 or more, found 'two'",
    ],
    [
      ['deploy: {replicas: -1}'],
      "a.yaml:4:24: services.web.deploy.replicas: expected a whole number, 0 or more, found '-1'",
    ],
    [
      ['deploy: {replicas: 1.5}'],
      "a.yaml:4:24: services.web.deploy.replicas: expected a whole number, 0 or more, found '1.5'",
    ],
    [['deploy: [a]'], 'a.yaml:4:13: services.web.deploy: expected a map, found a list'],
    [
      ['deploy: {mode: some}'],
      "a.yaml:4:20: services.web.deploy.mode: expected one of replicated, global, replicated-job, global-job, found 'some'",
    ],
    [
      ['mem_limit: 1g', 'deploy: {resources: {limits: {memory: 2g}}}'],
      'a.yaml:2:3: services.web.mem_limit: conflicts with the value under deploy; keep only one',
    ],
    [
      ['deploy: {mode: global, replicas: 2}'],
      'a.yaml:4:38: services.web.deploy.replicas: mode: global runs one task on each host; remove replicas',
    ],
    [
      ['deploy: {resources: {limits: {cpus: many}}}'],
      "a.yaml:4:41: services.web.deploy.resources.limits.cpus: expected a number of cores, such as '0.5', found 'many'",
    ],
    [
      ['deploy: {resources: {limits: {memory: 64x}}}'],
      "a.yaml:4:43: services.web.deploy.resources.limits.memory: expected an amount of memory, such as 64m or 1.5g, found '64x'",
    ],
    [
      ['pull_policy: build'],
      'a.yaml:2:3: services.web.pull_policy: pull_policy: build needs a build section; add one, or use always, missing or never',
    ],
    [
      ['pull_policy: every_12h'],
      'a.yaml:4:18: services.web.pull_policy: every_12h is not supported; use always: each deploy then checks for a new image',
    ],
    [
      ['pull_policy: allways'],
      "a.yaml:4:18: services.web.pull_policy: expected always, missing, if_not_present or never, found 'allways'",
    ],
    [['user: 1000'], 'a.yaml:4:11: services.web.user: expected text, found 1000; write "1000"'],
    [['hostname: [a]'], 'a.yaml:4:15: services.web.hostname: expected text, found a list'],
    [['hostname:'], 'a.yaml:4:14: services.web.hostname: expected text, found nothing'],
    [
      ['hostname: "{{.Node.Colour}}"'],
      'a.yaml:4:15: services.web.hostname: {{.Node.Colour}} is not a known template; write one of {{.Node.Hostname}}, {{.Node.ID}}, {{.Node.Platform.OS}}, {{.Node.Platform.Architecture}}, {{.Task.Slot}}, {{.Task.Name}}, {{.Task.ID}}, {{.Service.Name}}, {{.Service.ID}}, {{.Service.Labels}}, {{index .Service.Labels "NAME"}}',
    ],
    [['command: [a, 5]'], 'a.yaml:4:18: services.web.command[1]: expected text, found 5; write "5"'],
    [['command: say "x'], 'a.yaml:4:14: services.web.command: the quote " is never closed'],
    [
      ['command: {a: b}'],
      'a.yaml:4:14: services.web.command: expected a string or a list of strings, found a map',
    ],
    [
      ['environment: x'],
      "a.yaml:4:18: services.web.environment: expected a map, or a list of KEY=VALUE, found 'x'",
    ],
    [
      ['environment: [=x]'],
      'a.yaml:4:19: services.web.environment[0]: expected KEY=VALUE, found nothing before the =',
    ],
    [
      ['environment:', '  A: [b]'],
      'a.yaml:5:10: services.web.environment.A: expected text, a number, true, false or an empty value, found a list',
    ],
    [
      ['environment: {A: "${B"}'],
      "a.yaml:4:22: services.web.environment.A: '${B' has a ${ without a closing }",
    ],
    [
      ['environment: {A: "x ${5} y"}'],
      "a.yaml:4:22: services.web.environment.A: '${5}' is not a valid variable; for a literal $ write $$",
    ],
    [
      ['command: |', '  first $A', '', '  then ${B', '  last'],
      "a.yaml:7:12: services.web.command: '${B' has a ${ without a closing }",
    ],
    [
      ['environment: ["A=b", "C = d"]'],
      'a.yaml:4:26: services.web.environment[1]: expected KEY=VALUE without a space before the =',
    ],
    [
      ['command: [date, 2026-12-21]'],
      'a.yaml:4:21: services.web.command[1]: expected text, found 2026-12-21; write "2026-12-21"',
    ],
    [
      ['environment: {A: "${B?give it}"}'],
      'a.yaml:4:22: services.web.environment.A: the variable B must be set: give it',
    ],
    [['init: maybe'], "a.yaml:4:11: services.web.init: expected true or false, found 'maybe'"],
    [
      ['stop_grace_period: 10'],
      "a.yaml:4:24: services.web.stop_grace_period: expected a duration with its unit, such as 10s or 1m30s, found '10'",
    ],
    [
      ['restart: sometimes'],
      "a.yaml:4:14: services.web.restart: expected no, always, unless-stopped or on-failure[:ATTEMPTS], found 'sometimes'",
    ],
    [
      ['healthcheck: {disable: true, test: x}'],
      'a.yaml:4:18: services.web.healthcheck: disable and test are mutually exclusive; keep one',
    ],
    [
      ['healthcheck: {test: [curl, x]}'],
      "a.yaml:4:25: services.web.healthcheck.test: expected CMD, CMD-SHELL or NONE as the first item, found 'curl'",
    ],
    [['healthcheck: {test: [CMD]}'], 'a.yaml:4:25: services.web.healthcheck.test: CMD needs a command'],
    [
      ['healthcheck: {interval: often}'],
      "a.yaml:4:29: services.web.healthcheck.interval: expected a duration with its unit, such as 10s or 1m30s, found 'often'",
    ],
    [['ports: 80'], "a.yaml:4:12: services.web.ports: expected a list of ports, found '80'"],
    [
      ['ports: ["80:x"]'],
      "a.yaml:4:13: services.web.ports[0]: expected a port such as 8080:80, 80/udp or 3000-3002:80-82, found '80:x'",
    ],
    [
      ['ports: ["8000-8002:80"]'],
      'a.yaml:4:13: services.web.ports[0]: a range of host ports for one container port is not supported: use "8000:80", which serves all replicas',
    ],
    [
      ['ports: ["70000:80"]'],
      "a.yaml:4:13: services.web.ports[0]: expected a port such as 8080:80, 80/udp or 3000-3002:80-82, found '70000:80'",
    ],
    [
      ['ports: ["localhost:5432:5432"]'],
      "a.yaml:4:13: services.web.ports[0]: expected an address of the host before the ports, found 'localhost'",
    ],
    [['ports: ["80/sctp"]'], "a.yaml:4:13: services.web.ports[0]: expected /tcp or /udp, found '80/sctp'"],
    [
      ['ports: ["8080:80", "8080:81"]'],
      'a.yaml:4:24: services.web.ports[1]: 8080/tcp is listed twice; keep one',
    ],
    [
      ['ports: [{published: 80}]'],
      'a.yaml:4:13: services.web.ports[0]: expected target, the port inside the container',
    ],
    [
      ['ports: [{target: 0}]'],
      "a.yaml:4:22: services.web.ports[0].target: expected a port, 1 to 65535, found '0'",
    ],
    [
      ['deploy: {placement: {constraints: [node.ip == 10.0.0.1]}}'],
      "a.yaml:4:40: services.web.deploy.placement.constraints[0]: 'node.ip' is not supported yet; use node.hostname or a label",
    ],
    [
      ['deploy: {placement: {constraints: [node.hostnam == a]}}'],
      "a.yaml:4:40: services.web.deploy.placement.constraints[0]: 'node.hostnam' is not known; expected node.hostname, node.id, node.role, node.platform.os, node.platform.arch, node.labels.NAME, engine.labels.NAME; did you mean node.hostname?",
    ],
    [
      ['deploy: {placement: {constraints: ["node.id = a"]}}'],
      "a.yaml:4:40: services.web.deploy.placement.constraints[0]: expected ATTRIBUTE == VALUE or ATTRIBUTE != VALUE, found 'node.id = a'",
    ],
    [['build: {contex: .}'], 'a.yaml:4:13: services.web.build.contex: unknown key; did you mean context?'],
    [['<<: 5'], 'a.yaml:4:9: <<: expected a map, or a list of maps, to merge'],
    [['labels: *nobody'], 'a.yaml:4:13: this alias does not refer to an anchor; quote it if it is text'],
  ];
  it.each(cases)('%j', (lines, message) => {
    expect(mistakes(withKeys(...lines))).toEqual([message]);
  });
});

describe('a mistake in the structure of a file is named', () => {
  const cases: [string, string][] = [
    ['', 'a.yaml:1:1: services: expected at least one service'],
    ['services: {}', 'a.yaml:1:1: services: expected at least one service'],
    ['services: [a]', 'a.yaml:1:11: services: expected a map of services, found a list'],
    ['just text', "a.yaml:1:1: expected a map, found 'just text'"],
    ['web: {image: b}', 'a.yaml:1:1: web: unknown key; did you mean services.web?'],
    [
      'services:\n  web: {image: b}\n  ports: [80]',
      "a.yaml:3:3: services.ports: 'ports' belongs inside a service: indent it further",
    ],
    [
      'services:\n  web:\n    image busybox\n    user: a',
      "a.yaml:3:5: expected KEY: VALUE, found 'image busybox'; a colon or an indent is missing",
    ],
    ['services:\n  web:', 'a.yaml:2:3: services.web: expected image, the image to run'],
    ['services:\n  web: {}', 'a.yaml:2:3: services.web: expected image, the image to run'],
    [
      'services:\n  web: {image: "a b"}',
      "a.yaml:2:16: services.web.image: 'a b' is not a valid image name: spaces are not allowed: write 'a-b'",
    ],
    ['servces: {}\nservices: {a: {image: b}}', 'a.yaml:1:1: servces: unknown key; did you mean services?'],
    [
      'services: {tasks: {image: b}}',
      "a.yaml:1:12: services.tasks: the name 'tasks' is reserved in DNS; choose another",
    ],
    [
      'services: {"7": {image: b}}',
      "a.yaml:1:12: services.7: the name '7' is reserved in DNS; choose another",
    ],
    [
      'services: {_a: {image: b}}',
      'a.yaml:1:12: services._a: expected a name of letters and digits, with -, _ and . between them',
    ],
    ['services:\n  web:\n    image: a\n    image: b', "a.yaml:4:5: 'image' is written twice here; keep one"],
    [
      'services:\n  web:\n    image:\u00a0busybox\n    user: a',
      "a.yaml:3:5: 'image:' is followed by a non-breaking or other Unicode space; replace it with a plain space",
    ],
    ['services:\n  web:\n\timage: a', 'a.yaml:3:1: YAML allows no tabs here; indent with spaces'],
    [
      'services: {a: {image: b, labels: !!binary aGk=}}',
      'a.yaml:1:43: this tag is not known here; remove it, or quote the value if it is text',
    ],
    [
      'name: Big Name\nservices: {a: {image: b}}',
      "a.yaml:1:7: name: expected a name of lowercase letters, digits, - and _, found 'Big Name'",
    ],
    [
      `services: {${'a'.repeat(61)}: {image: b}}`,
      `a.yaml:1:12: services.${'a'.repeat(61)}: 'st_${'a'.repeat(61)}' is longer than 63 characters; shorten it`,
    ],
  ];
  it.each(cases)('%j', (text, message) => {
    expect(mistakes(text)[0]).toBe(message);
  });
});

describe('several mistakes in compose files', () => {
  it('are all reported at once, in the order of the file', () => {
    const lines = mistakes(withKeys('user: 1', 'bild: .', 'ports: [x]'));
    expect(lines.map((line) => line.split(' ')[0])).toEqual(['a.yaml:4:11:', 'a.yaml:5:5:', 'a.yaml:6:13:']);
  });

  it('are only the first after a syntax error, since the parser then guesses which keys belong together', () => {
    const text = 'services:\n\tweb:\n\t\timage: a\n\t\tuser: a\n\tdb:\n\t\timage: b\n\t\tuser: b';
    expect(mistakes(text)).toEqual(['a.yaml:2:1: YAML allows no tabs here; indent with spaces']);
    expect(mistakes(withKeys('image: a', 'user: a', 'user: b'))).toHaveLength(2);
  });

  it('are listed up to 20, and the others counted', () => {
    const lines = mistakes(withKeys(...Array.from({ length: 25 }, (_, index) => `wrong${index}: 1`)));
    expect(lines).toHaveLength(21);
    expect(lines.at(-1)).toBe('and 5 more');
  });

  it('that several services share are one line with all their names', () => {
    const text = 'x-base: &base {image: b, user: 5}\nservices:\n  a: *base\n  b: *base\n';
    expect(mistakes(text)).toEqual(['a.yaml:1:32: user: expected text, found 5; write "5" (a, b)']);
  });

  it.each([
    [['use_api_socket: true', 'credential_spec: {}'], '2 keys are not supported'],
    [['user: 1', 'imagee: x'], '2 mistakes in a.yaml'],
    [
      ['user: 1', 'deploy: {placement: {constraints: [node.ip == 10.0.0.1]}}'],
      '1 mistake in a.yaml; 1 key is not supported',
    ],
  ])('%j are counted separately from unsupported keys', (lines, counted) => {
    expect(() => load(withKeys(...lines))).toThrow(`nothing deployed: ${counted}\n`);
  });

  it('are reported with the file that has them', () => {
    const lines = mistakes([withKeys('user: 1'), withKeys('init: x')]);
    expect(lines.map((line) => line.split(':')[0])).toEqual(['a.yaml', 'b.yaml']);
  });

  it('end at 100,000 values, as aliases could multiply them without limit', () => {
    const bomb = ['a: &a [x, x, x, x, x, x, x, x, x, x]'];
    for (let level = 0; level < 8; level++) {
      const [from, to] = ['abcdefghi'[level], 'abcdefghi'[level + 1]];
      bomb.push(`${to}: &${to} [${Array.from({ length: 10 }, () => `*${from}`).join(', ')}]`);
    }
    expect(mistakes(bomb.join('\n'))[0]).toContain('more than 100,000 keys and list items');
  });

  it('end at an alias that contains itself', () => {
    expect(mistakes('services:\n  web: &web\n    image: b\n    labels: *web\n')[0]).toContain(
      'contains itself',
    );
  });
});
