/**
 * Configs, secrets and files beside the compose file: each form gives the right content and place, or one
 * line.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { loadCompose } from '../../../cli/compose/load.ts';
import { load, mistakes, type Options, withKeys } from './load-text.ts';

const text = (content: string | undefined): string => Buffer.from(content ?? '', 'base64').toString();

/** Contents by name, and the uses of the first service. */
const loaded = (file: string | string[], options: Options = {}) => {
  const { services, files, notes } = load(file, options);
  const { Configs, Secrets } = services[0]!.TaskTemplate.ContainerSpec;
  const contents = Object.fromEntries(files.map(({ name, content }) => [name, text(content)]));
  return { contents, uses: Configs ?? Secrets, notes: notes.map(({ message }) => message) };
};

const using = (kind: 'config' | 'secret', use: string, declared: string): string =>
  `${withKeys(`${kind}s: [${use}]`)}${kind}s: {a: ${declared}}\n`;
const place = (Name: string, more: object = {}) => ({ Name, UID: '0', GID: '0', Mode: 0o444, ...more });

describe('a config or secret', () => {
  it.each<[declared: string, name: string, content: string | undefined]>([
    ['{file: ./a.txt}', 'st_a', 'from a file'],
    ['{content: "is $LEVEL"}', 'st_a', 'is high'],
    ['{environment: LEVEL}', 'st_a', 'high'],
    ['{environment: LEVEL, name: own}', 'own', 'high'],
    ['{external: true}', 'a', undefined],
    ['{external: true, name: own}', 'own', undefined],
  ])('declared as %s has its content and name', (declared, name, content) => {
    const options = { env: { LEVEL: 'high' }, beside: { 'a.txt': 'from a file' } };
    const { contents, uses } = loaded(using('config', 'a', declared), options);
    expect(contents).toEqual(content === undefined ? {} : { [name]: content });
    expect(uses).toEqual([{ File: place('a'), ConfigName: name }]);
  });

  it.each([
    ['config', '/a'],
    ['secret', '/run/secrets/a'],
  ] as const)('is replaced by a later file only at the same target, as a %s', (kind, usual) => {
    const first = using(kind, 'a, {source: a, target: /x}', '{content: x}');
    const usesAfter = (key: string) => loaded([first, withKeys(key)]).uses;
    const at = (...targets: string[]) => targets.map((target) => ({ File: place(target) }));
    expect(usesAfter('user: me')).toMatchObject(at('/x', 'a'));
    expect(usesAfter(`${kind}s: [{source: a, target: /y}]`)).toMatchObject(at('/x', '/y', 'a'));
    expect(usesAfter(`${kind}s: [{source: a, target: ${usual}}]`)).toMatchObject(at(usual, '/x'));
    expect(usesAfter(`${kind}s: !override [{source: a, target: /y}]`)).toMatchObject(at('/y'));
  });

  it('has no content in the JSON if it is a secret', () => {
    const { json } = load(using('secret', 'a', '{content: $PASSWORD}'), { env: { PASSWORD: 'opensesame' } });
    expect(JSON.parse(json()).secrets).toEqual({ a: { name: 'st_a' } });
  });

  it.each(['config', 'secret'] as const)('is refused as a %s if its file has no end', (kind) => {
    expect(mistakes(using(kind, 'a', '{file: /dev/zero}'))).toEqual([
      expect.stringMatching(/dev\/zero: larger than the limit of \d+ bytes; /),
    ]);
  });

  it.each<[use: string, File: object]>([
    ['{source: a, target: /etc/a, uid: "5", gid: 6}', place('/etc/a', { UID: '5', GID: '6' })],
    ['{source: a, mode: 0440}', place('a', { Mode: 0o440 })],
    ['{source: a, mode: "0400"}', place('a', { Mode: 0o400 })],
    ['{source: a, mode: 0o600}', place('a', { Mode: 0o600 })],
  ])('used as %s has its place', (use, File) => {
    const { uses } = loaded(using('secret', use, '{external: true}'));
    expect(uses).toEqual([{ File, SecretName: 'a' }]);
  });

  it.each<[use: string, declared: string, wrong: RegExp]>([
    ['b', '{external: true}', /no config 'b': define it under the top-level configs key$/],
    ['a', '{}', /configs\.a: expected one of file, content, environment, or external: true$/],
    ['a', '{file: a, external: true}', /remove file: an external config already exists$/],
    ['a', '{file: ./none}', /configs\.a\.file: none: there is no such file$/],
    ['a', '{environment: NONE}', /the variable NONE is not set$/],
    ['{source: a, uid: ann}', '{external: true}', /expected a numeric user or group id/],
  ])('used as %s and declared as %s is refused in one line', (use, declared, wrong) => {
    expect(mistakes(using('config', use, declared))).toEqual([expect.stringMatching(wrong)]);
  });
});

describe('a file beside the compose file', () => {
  const file = withKeys('volumes: ["./x.conf:/etc/x.conf:ro"]');

  it('travels if it is mounted read-only, and a note says so', () => {
    const { contents, uses, notes } = loaded(file, { beside: { 'x.conf': 'small' } });
    expect(contents).toEqual({ 'st_x.conf': 'small' });
    expect(uses).toEqual([{ File: place('/etc/x.conf', { Mode: 0o644 }), ConfigName: 'st_x.conf' }]);
    expect(notes).toEqual(['./x.conf is copied to the hosts with the service; deploy again after a change']);
  });

  it('travels as a secret if only its owner may read it, also if it is a program', () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-private-'));
    const modes = { 'tls.key': 0o600, 'tls.pem': 0o644, 'start.sh': 0o700 };
    for (const [name, mode] of Object.entries(modes)) writeFileSync(join(folder, name), name, { mode });
    const volumes = Object.keys(modes).map((name) => `./${name}:/${name}:ro`);
    writeFileSync(join(folder, 'a.yaml'), withKeys(`volumes: ${JSON.stringify(volumes)}`));
    const { files } = loadCompose({ files: ['a.yaml'], stack: 'st', cwd: folder, env: {} });
    rmSync(folder, { recursive: true });
    expect(files.map(({ kind, name }) => `${kind} ${name}`)).toEqual([
      'secret st_tls.key',
      'config st_tls.pem',
      'secret st_start.sh',
    ]);
  });

  it.each([
    [0o600, 'secret'],
    [0o644, 'config'],
  ])('a folder with a script and a key of mode %i travels as a %s', (mode, kind) => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-private-'));
    mkdirSync(join(folder, 'job'));
    writeFileSync(join(folder, 'job/run.sh'), 'true', { mode: 0o755 });
    writeFileSync(join(folder, 'job/key'), 'key', { mode });
    writeFileSync(join(folder, 'a.yaml'), withKeys('volumes: ["./job:/job:ro"]'));
    const { files } = loadCompose({ files: ['a.yaml'], stack: 'st', cwd: folder, env: {} });
    rmSync(folder, { recursive: true });
    expect(files).toMatchObject([{ kind }]);
  });

  function loadJob(scriptMode: number) {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-private-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    mkdirSync(join(folder, 'job'));
    writeFileSync(join(folder, 'job/run.sh'), '#!/bin/sh', { mode: scriptMode });
    writeFileSync(join(folder, 'job/key'), new Uint8Array(600 * 1024), { mode: 0o600 });
    writeFileSync(join(folder, 'a.yaml'), withKeys('volumes: ["./job:/job:ro"]'));
    return loadCompose({ files: ['a.yaml'], stack: 'st', cwd: folder, env: {} }).files;
  }

  it('a folder with a script is refused if its private file makes it too large', () => {
    expect(() => loadJob(0o755)).toThrow('not everybody may read ./job/key');
    expect(loadJob(0o644)).toEqual([]);
  });

  it('stays if it is too large, which has a note with what to do', () => {
    const { contents, uses, notes } = loaded(file, { beside: { 'x.conf': new Uint8Array(1000 * 1024 + 1) } });
    expect({ contents, uses }).toEqual({ contents: {}, uses: undefined });
    expect(notes).toEqual([
      './x.conf is not copied to the hosts: only 400 files of 1000 KB in total can be copied with their services, and only 500 KB if a file is not world-readable; put it into a volume or, if everybody may read it, into the image',
      'only hosts that have ./x.conf can run web',
    ]);
  });
});
