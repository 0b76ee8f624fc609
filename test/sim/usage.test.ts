import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseRequest, UsageError } from '../../sim/command/arguments.ts';
import { runSim } from './run-sim.ts';

test.each([
  ['--foo', /Unknown option '--foo'/],
  ['--seeds x', /--seeds: 'x' is not a whole number/],
  ['3 --jobs 2', /--jobs goes with --seeds or --long/],
  ['--long --within 3', /--within goes with --seeds/],
  ['replay', /replay needs a FILE/],
  ['3 4', /'4' is one word too many/],
  ['abc', /SEED: 'abc'/],
  ['--seeds 3 --long', /choose one of/],
  ['replay a.json --hosts 3', /--hosts is fixed by the scenario/],
  ['3 --lose 1', /--lose goes with --place/],
  ['--place 10 --services 3', /divides the 10 tasks evenly/],
  ['--place 10 --hosts 3 --lose 3', /--lose: '3' is not a whole number from 0 to 2/],
])('%s is refused', (line, message) => {
  expect(() => parseRequest(line.split(' '))).toThrow(UsageError);
  expect(() => parseRequest(line.split(' '))).toThrow(message);
});

test('--long takes an hour by default', () => {
  expect(parseRequest(['--long'])).toMatchObject({ do: 'long', minutes: 60, jobs: 2 });
  expect(parseRequest(['--long', '5', '--hosts', '3'])).toMatchObject({ minutes: 5, options: { hosts: 3 } });
});

test('wrong usage ends with code 2; a run begins with its options', async () => {
  expect(await runSim('--foo')).toMatchObject({ code: 2, stdout: '' });
  const { stdout } = await runSim('3', '--hosts', '2', '--minutes', '0.2', '--no-shrink');
  expect(stdout).toMatch(/^options\n {2}seed +3\n {2}hosts +2\n/);
});

test('--place counts the starts of a deploy, and those after the loss of a host', async () => {
  const { code, stdout } = await runSim('--place', '6', '--hosts', '3', '--services', '2', '--lose', '1');
  expect(code).toBe(0);
  expect(stdout.match(/(?<=starts +)\d+/g)).toEqual(['6', '2']);
});

test('--html writes a page that needs no other file: hosts, links and slots over time', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'page-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const file = join(dir, 'run.html');
  await runSim('3', '--hosts', '2', '--minutes', '0.2', '--no-shrink', '--html', file);
  const page = readFileSync(file, 'utf8');
  expect(page).toMatch(/^<!doctype html>[\s\S]*<svg[\s\S]*<\/html>\s*$/);
  for (const part of ['Hosts', 'Links', 'Slots']) expect(page).toMatch(new RegExp(`<h2[^>]*>${part}`));
  expect(page).not.toMatch(/(src|href)=|https?:\/\/(?!www\.w3\.org)/);
});

test('a scenario is a transcript of test/script, played with its timeline', async () => {
  const { code, stdout } = await runSim('--scenario', 'c2-start-period');
  expect(code).toBe(0);
  expect(stdout).toMatch(/^# Rule C2: no host bids/);
  expect(stdout).toMatch(/ +2\.\d\d +== deploy web image=slow:1/);
  expect(stdout).toMatch(/claim web\.1 g1: healthy/);
  expect(stdout).toMatch(/result +everything comes out as written\n$/);
});

test('for an unknown scenario, the nearest names and all names are listed', async () => {
  const { code, stderr } = await runSim('--scenario', 'C2-ordre');
  expect(code).toBe(2);
  expect(stderr).toMatch(/there is no 'C2-ordre'; nearest: C2-order, .*; all: C1-.*, V2-three-of-four, /);
});
