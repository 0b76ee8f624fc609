/** These harms need consent, and the ordinary changes beside them need none (rule C52). */

import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { Failure } from '../../../../protocol/base/contract/errors.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { CONFIRM_ALL } from '../../../../protocol/base/failures/consent.ts';
import { readDomainRoutes } from '../../../../protocol/base/formats/route.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { copyState } from '../../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../../protocol/control/commands/execute.ts';
import { hostName } from '../../../../protocol/membership/verdict/view.ts';
import { newestFileVersion } from '../../../../protocol/model/objects/files/versions.ts';
import { withSpecLabels } from '../../../../protocol/model/services/write.ts';
import { volumeHome } from '../../../../protocol/model/volumes/home.ts';
import { runFor, runUntilTrue } from '../../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../../sim/workload/standbys.ts';
import { ofKind } from '../findings.ts';
import { STAFF, site } from '../network/route-changes.ts';
import { atRest, hostOf, idsOf } from '../scenario.ts';
import { eraseStoredKey } from '../stored-rows.ts';
import { bind, CI, content, deploying, secret, spec, usersMesh, volume } from '../users.ts';

function open(hosts = 1, options = {}) {
  const world = usersMesh(hosts, options);
  /** Returns the kinds that need consent. Any other refusal fails the test. */
  function asked(command: Command): string[] {
    const answer = executeCommand(copyState(world.state()), command as never) as Partial<Failure>;
    if (answer.code) expect(answer).toMatchObject({ kind: 'unconfirmed' });
    return answer.code ? answer.findings!.map(({ kind }) => kind) : [];
  }
  const confirm = (command: Command) => expect(world.tell({ ...command, confirm: CONFIRM_ALL })).toBe('');
  return { ...world, asked, confirm };
}

const shop = (service: ServiceSpec, more = {}): Command => deploying('shop', [service], more);
const on = (one: ServiceSpec, constraint: string): Command =>
  shop({ ...one, TaskTemplate: { ...one.TaskTemplate, Placement: { Constraints: [constraint] } } });
const withVariable = (one: ServiceSpec): ServiceSpec => ({
  ...one,
  TaskTemplate: { ...one.TaskTemplate, ContainerSpec: { ...one.TaskTemplate.ContainerSpec, Env: ['A=1'] } },
});

describe("a domain that only Traefik's middleware would protect", () => {
  const LABELS = { 'traefik.http.middlewares.a.basicauth.users': 'a:b' };
  const web = (host: string, access?: string) => withSpecLabels(site('shop_web', host, access), LABELS);

  it('needs consent once', () => {
    const { asked, confirm } = open();
    expect(asked(shop(web('a.test')))).toEqual(['ignored-protection']);
    confirm(shop(web('a.test')));
    expect(asked(shop(withVariable(web('a.test'))))).toEqual([]);
    expect(asked(shop(web('a.test, b.test')))).toEqual(['ignored-protection']);
  });

  it('needs none if the user says who may visit it', () => {
    const { asked, tell } = open();
    tell(STAFF);
    expect([asked(shop(web('a.test', 'staff'))), asked(shop(web('a.test', 'public')))]).toEqual([[], []]);
    expect(tell(shop(spec('shop_web', {}, { Labels: LABELS })))).toBe('');
    const add = { command: 'expose', service: 'shop_web', routes: readDomainRoutes('a.test') as [] } as const;
    expect([asked(add), asked({ ...add, access: 'public' })]).toEqual([['ignored-protection'], []]);
  });
});

it('a deploy replaces a secret that was set by hand only with consent', () => {
  const { asked, tell, confirm } = open();
  const file = (text: string) =>
    shop(spec('shop_web', secret('shop_pw')), { files: [content('shop_pw', text)] });
  tell(file('old'));
  expect(asked(file('edited'))).toEqual([]);
  expect(tell({ command: 'setFile', file: content('shop_pw', 'rotated'), stack: null })).toBe('');
  expect([asked(file('old')), asked(file('rotated'))]).toEqual([['replaced-file'], []]);
  expect(asked(shop(spec('shop_web', secret('shop_pw'))))).toEqual([]);
  confirm(file('old'));
  expect(asked(file('edited'))).toEqual([]);
});

describe('an empty secret', () => {
  const file = (text: string) =>
    shop(spec('shop_web', secret('shop_pw')), { files: [content('shop_pw', text)] });

  it.each(['', '\n'])('replaces a value only with consent: %j', (empty) => {
    const { asked, tell, confirm } = open();
    tell(file('key'));
    expect(asked(file(empty))).toEqual(['replaced-file']);
    confirm(file(empty));
    expect([asked(file(empty)), asked(file('key'))]).toEqual([[], []]);
  });

  it('needs no consent if it never had a value', () => {
    const { asked, tell } = open();
    expect(asked(file('\n'))).toEqual([]);
    tell(file('\n'));
    expect(asked(file(''))).toEqual([]);
  });
});

describe('the rotation of a secret', () => {
  const file = (text: string) =>
    shop(spec('shop_web', secret('shop_pw')), { files: [content('shop_pw', text)] });
  const set = (text: string): Command => ({
    command: 'setFile',
    file: content('shop_pw', text),
    stack: null,
  });

  it('needs no consent once the file has had the value of the command', () => {
    const { asked, tell } = open();
    for (const command of [file('old'), set('rotated')]) expect(tell(command)).toBe('');
    expect(asked(file('next'))).toEqual(['replaced-file']);
    expect(tell(file('rotated'), CI)).toBe('');
    expect(asked(file('next'))).toEqual([]);
    tell(set('again'));
    expect(asked(file('rotated'))).toEqual(['replaced-file']);
  });

  it('needs none after a command of 0.8, unless the file still has its former value', () => {
    const { asked, tell, mesh, state } = open();
    for (const command of [file('old'), set('rotated')]) expect(tell(command)).toBe('');
    eraseStoredKey(hostOf(mesh, 1), newestFileVersion(state().table, 'secret', 'shop_pw')!.id, 'isByCommand');
    expect([asked(file('old')), asked(file('next'))]).toEqual([['replaced-file'], []]);
  });

  it.each([
    [{ 'com.docker.stack.namespace': 'shop' }, []],
    [{}, ['replaced-file']],
  ])("that Docker's API has made with the labels %j asks for %j", (labels, kinds) => {
    const { asked, tell } = open();
    const { kind, name, bytes } = content('shop_pw', 'old');
    expect(tell({ command: 'editFile', kind, name, bytes, labels, version: null })).toBe('');
    expect(asked(file('next'))).toEqual(kinds);
  });
});

it('a global service loses its last host only with consent, and replicas keep theirs', () => {
  const { asked, tell, mesh } = open(2);
  const [agent, web] = [spec('shop_agent', {}, { Mode: { Global: {} } }), spec('shop_web')];
  expect(asked(on(agent, 'node.labels.gpu==yes'))).toEqual([]);
  tell(deploying('shop', [agent, web]));
  atRest(mesh, 30_000);
  const running = idsOf(mesh);
  expect(asked(on(agent, 'node.hostname==h2'))).toEqual([]);
  expect(asked(on(agent, 'node.labels.gpu==yes'))).toEqual(['no-host']);
  expect(tell(on(web, 'node.labels.gpu==yes'))).toBe('');
  runFor(mesh, 90_000);
  expect(idsOf(mesh)).toEqual(running);
});

it('a host that is silent about its folders holds up only the replacement of a writer', () => {
  const { asked, tell, mesh } = open();
  const writer = spec('shop_db', { Mounts: [bind('/srv/db')] });
  const reader = spec('shop_web', { Mounts: [bind('/srv/site', { ReadOnly: true })] });
  tell(deploying('shop', [writer, reader]));
  runFor(mesh, 10_000);
  const silent = { volumes: { found: {}, silent: [], unjudged: [hostOf(mesh, 1).id] } };
  expect(asked(shop(withVariable(writer), silent))).toEqual(['unchecked-data']);
  expect(asked(shop(withVariable(writer)))).toEqual([]);
  expect(asked(deploying('shop', [writer, withVariable(reader)], silent))).toEqual([]);
});

it("Compose's IPv6 clients lose their port only with consent", () => {
  const { asked, mesh, state } = open(1, { range: parseAddressRange('10.208.0.0/12')! });
  const web = (PublishMode: string) =>
    spec('shop_web', {}, { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode }] } });
  const replacing = { handovers: [] };
  expect(asked(shop(web('ingress'), replacing))).toEqual([]);
  const up = { ...state().network.up!, hasIpv6: true } as const;
  hostOf(mesh, 1).agent!.loop.post({ kind: 'network', up, failure: null });
  runFor(mesh, 2_000);
  expect(asked(shop(web('ingress'), replacing))).toEqual(['ipv6-clients']);
  expect([asked(shop(web('host'), replacing)), asked(shop(web('ingress')))]).toEqual([[], []]);
});

it('a standby is left without use only with consent', () => {
  const { asked, tell, mesh, state } = open(3);
  const db = withStandbys('shop_db', ['data'], { copies: 1, everyMs: 2_000 });
  tell(shop(db));
  runUntilTrue(mesh, 20_000, () => mesh.hosts.some(({ engine }) => engine.standbys.has('data')));
  const primary = hostName(state(), volumeHome(state(), 'data')!);
  const standby = mesh.hosts.find(({ engine }) => engine.standbys.has('data'))!.name;
  expect(asked(on(db, `node.hostname==${primary}`))).toEqual(['stranded-standby']);
  expect(asked(on(db, `node.hostname!=${standby}`))).toEqual([]);
  const withDump = (target: object) =>
    deploying('shop', [db, spec('shop_dump', { Mounts: [volume('data'), target] })]);
  expect(asked(withDump(bind('/srv/dumps')))).toEqual(['stranded-standby']);
  expect([asked(withDump(volume('dumps'))), asked(shop(withVariable(db)))]).toEqual([[], []]);
});

it.each([
  ['shoal.sockets', 'shoal.socket'],
  ['shoal.backups', 'shoal.backup'],
  ['shoal.copise', 'shoal.copies'],
])('the label %s is refused, since it would not protect like %s', (label, meant) => {
  const command = shop(spec('shop_web', { Labels: { [label]: 'a' } }));
  expect(open().tell(command)).toMatch(ofKind('misspelt-protection', label, meant));
});

it('a new mount inside one with data needs consent, unless it hides no data', () => {
  const { asked, tell, confirm, mesh } = open();
  const OWN = [
    volume('d', { Target: '/var' }),
    bind('/srv/app', { Target: '/app' }),
    { Type: 'tmpfs', Target: '/var/spool' },
  ];
  const mounts = [{ path: '/srv/app.ini', point: '/', type: 'ext4', isFile: true }];
  const volumes = { found: {}, silent: [], folders: [{ host: hostOf(mesh, 1).id, mounts, stale: [] }] };
  const adding = (...more: object[]) => shop(spec('shop_web', { Mounts: [...OWN, ...more] }), { volumes });
  const uploads = volume('uploads', { Target: '/var/uploads' });
  expect(asked(adding(uploads))).toEqual([]);
  tell(shop(spec('shop_web', { Mounts: OWN })));
  runFor(mesh, 10_000);
  const hiding = [uploads, bind('/srv/up', { Target: '/app/up' }), { Type: 'tmpfs', Target: '/var/lib' }];
  for (const one of hiding) expect(asked(adding(one)), one.Target).toEqual(['lost-mount']);
  const harmless = [
    volume('cache', { Target: '/var/cache/web' }),
    volume('mail', { Target: '/var/spool/mail' }),
    volume('other', { Target: '/various' }),
    volume('', { Target: '/app/node_modules' }),
    bind('/srv/app.ini', { Target: '/var/app.ini', ReadOnly: true }),
    bind('/srv/app/src', { Target: '/app/src', ReadOnly: true }),
  ];
  for (const one of harmless) expect(asked(adding(one)), one.Target).toEqual([]);
  confirm(adding(uploads));
  expect(asked(adding(uploads, harmless[0]!))).toEqual([]);
});

it('a config takes the place of a named volume only with consent, but that of a bind mount without', () => {
  const { asked, tell, mesh } = open();
  const [named, folder] = [volume('d'), bind('/srv/site')];
  tell(shop(spec('shop_web', { Mounts: [named, folder] })));
  runFor(mesh, 10_000);
  const files = [{ ...content('shop_copy'), kind: 'config' }];
  const copyAt = (Name: string, kept: object) =>
    shop(spec('shop_web', { Mounts: [kept], Configs: [{ ConfigName: 'shop_copy', File: { Name } }] }), {
      files,
    });
  expect(asked(copyAt(named.Target, folder))).toEqual(['lost-mount']);
  expect(asked(copyAt(folder.Target, named))).toEqual([]);
});
