/** Each Caddy gets only the keys that it knows, whatever the tag of its image says. */
import { expect, it } from 'vitest';
import { caddyApps } from '../../../agent/features/domains/proxy/config.ts';
import {
  type CaddyDialect,
  NEWEST_CADDY_DIALECT,
  negotiateDialect,
} from '../../../agent/features/domains/proxy/dialect.ts';
import type { ProxyPlan } from '../../../protocol/network/domains/proxy.ts';

const routes = [{ path: '', to: { endpoints: ['192.0.2.1:80'] } }];
const PLAN: ProxyPlan = {
  image: 'caddy:latest',
  isImageSet: true,
  patienceMs: null,
  trusted: [],
  keptHeaders: ['api_key', 'trace.id'],
  thumbprint: null,
  sites: [{ name: 'a.test', isPlain: true, isOrdered: false, certificate: null, routes }],
  rules: new Map(),
  locks: [],
};
const SINCE_2_11_5 = [
  'read_idle_timeout',
  'write_idle_timeout',
  'expected_underscore_headers',
  'expected_dot_headers',
];
const SINCE_2_8 = ['stream_close_delay', 'log_append'];

const appsIn = (dialect: CaddyDialect) => caddyApps(PLAN, { mesh: 'm', dialect });

/** Refuses a configuration as Caddy does, by naming one key that it does not know. */
const caddyWithout = (unknown: string[]) => async (dialect: CaddyDialect) => {
  const key = unknown.find((one) => JSON.stringify(appsIn(dialect)).includes(`"${one}"`));
  if (key) throw new Error(`Caddy refuses its configuration: json: unknown field "${key}"`);
};

it.each([
  ['2.11.5', []],
  ['2.8', SINCE_2_11_5],
  ['2.8', SINCE_2_11_5.toReversed()],
  ['2.6', [...SINCE_2_11_5, ...SINCE_2_8]],
  ['2.6', [...SINCE_2_8, ...SINCE_2_11_5]],
])('the dialect is %s for a Caddy that does not know %j', async (dialect, unknown) => {
  expect(await negotiateDialect(NEWEST_CADDY_DIALECT, caddyWithout(unknown))).toBe(dialect);
});

it('any other refusal is passed on, and no older dialect is tried', async () => {
  const tried: CaddyDialect[] = [];
  const refuse = async (dialect: CaddyDialect) => {
    tried.push(dialect);
    throw new Error('listen tcp :80: address already in use');
  };
  await expect(negotiateDialect(NEWEST_CADDY_DIALECT, refuse)).rejects.toThrow('already in use');
  expect(tried).toEqual([NEWEST_CADDY_DIALECT]);
});

it('a new Caddy takes large cookies, paused transfers and the kept headers, by HTTP and HTTPS', () => {
  const limits = {
    max_header_bytes: 131_072,
    read_idle_timeout: -1,
    write_idle_timeout: -1,
    expected_underscore_headers: ['api_key'],
    expected_dot_headers: ['trace.id'],
  };
  expect(appsIn('2.11.5')).toMatchObject({ http: { servers: { http: limits, https: limits } } });
});

it('an older Caddy keeps its own limit for headers', () => {
  expect(JSON.stringify(appsIn('2.8'))).not.toContain('max_header_bytes');
});
