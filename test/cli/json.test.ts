/**
 * The keys that `--json` promises to programs. They must never disappear. New keys are allowed; describe them
 * in docs/reference/json.md and in the types of protocol/base/contract/api.ts.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createHost, deploy, endAll, type Host, on, startAgent, until } from './hosts.ts';

let host: Host;

beforeAll(async () => {
  host = await createHost('json');
  await startAgent(host);
  await on(host, 'init');
  await deploy(host, 'web', 'replicated', 'echo up; exec sleep 1000');
  await until('its log has a line', async () => (await on(host, 'logs', 'test_web')).out !== '');
});
afterAll(endAll);

const TASK = 'address containerId host hostId image message name ports service serviceId since slot state';
const SERVICE = 'conflict desired id image mode name ports running stack update version';
const HOST =
  'address availability clockOffsetMs condition engine heardMsAgo id labels level load memoryBytes name nanoCpus observers port rttMs self state strain tasks version';

/** Each command with the keys of its document and of `data`, or of the first item if `data` is a list. */
const CONTRACT: [command: string, document: string, data: string][] = [
  ['hosts', 'data freshness', HOST],
  ['host inspect json', 'data freshness', HOST],
  ['services', 'data freshness', SERVICE],
  ['stacks', 'data freshness', 'desired name running services'],
  ['ps', 'data freshness', TASK],
  ['inspect test_web', 'data freshness', 'object type'],
  ['logs test_web', 'at host line stream task', ''],
  ['why test_web', 'data freshness', 'bids holder loads message refused state task'],
  ['top', 'data freshness', 'hosts silent tasks'],
  ['dns web', 'data freshness', 'answers name status type'],
  ['invite', 'data freshness', 'invite'],
  ['version', 'data', 'agent hosts version'],
  ['scale -d test_web=1', 'data freshness kept', SERVICE],
  ['scale test_web=1', 'converged data freshness kept tasks', SERVICE],
  ['update -d test_web --env A=b', 'data freshness kept', 'changed id result service'],
  ['host pause json', 'data freshness kept', HOST],
  ['host activate json', 'data freshness kept', HOST],
  ['events', 'at by caller cause detail from host hostId id kind seenBy service serviceId task text', ''],
  ['ps nothing', 'error', ''],
];

const keysOf = (value: unknown): string[] => Object.keys((Array.isArray(value) ? value[0] : value) ?? {});

it.each(CONTRACT)('%s --json has all promised keys', async (command, document, data) => {
  const { out } = await on(host, ...command.split(' '), '--json');
  const printed = JSON.parse(out.split('\n')[0] ?? '');
  expect(keysOf(printed)).toEqual(expect.arrayContaining(document.split(' ')));
  if (data !== '') expect(keysOf(printed.data)).toEqual(expect.arrayContaining(data.split(' ')));
});
