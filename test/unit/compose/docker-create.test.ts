/**
 * A compose key asks Docker for the same as the flag of `docker create` that means the same.
 * `docker-create.json` holds what the docker CLI sent; `docker-create.ts` records it.
 */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { containerCreateBody } from '../../../agent/drivers/engine/docker/create.ts';
import { containerOptions } from '../../../protocol/model/services/options/index.ts';
import { load, withKeys } from './load-text.ts';

const RECORDED: Record<string, object> = JSON.parse(
  readFileSync(new URL('docker-create.json', import.meta.url), 'utf8'),
);

/** the file that `docker-create.ts` writes too */
const PROFILE = '{"defaultAction": "SCMP_ACT_ALLOW"}';

/** `docker create` connects the caller's terminal to the input, which no task has. */
const OF_CALLER = ['AttachStdin', 'StdinOnce'];

const bodyOf = (text: string): object => {
  const options = containerOptions(load(text, { beside: { 'profile.json': PROFILE } }).services[0]!);
  const plan = { name: 'web.1', claim: 'web.1|1', image: 'busybox', env: [], labels: {}, ports: [] };
  const body = containerCreateBody({ ...plan, options, dns: [], dnsSearch: [] }, {});
  return { ...body, ...(options.platform && { platform: options.platform }) };
};

/** Docker's newer clients name the address of the container at its network, which older engines ignore. */
const atContainer = ({ NetworkingConfig, ...body }: Record<string, unknown>): object => ({
  ...body,
  ...(NetworkingConfig as { EndpointsConfig: { default: object } } | undefined)?.EndpointsConfig.default,
});

/** Null means absent, and `label:disable` is another way to write `label=disable`. */
const inOneForm = (value: unknown): unknown => {
  if (value === 'no-new-privileges') return `${value}=true`;
  if (typeof value === 'string') return value.replace(/^([a-z-]+):(?=[a-z])/, '$1=');
  if (Array.isArray(value)) return value.map(inOneForm);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).filter(([, inner]) => inner !== null);
  return Object.fromEntries(entries.map(([key, inner]) => [key, inOneForm(inner)]));
};

it.each(Object.entries(RECORDED))('%s', (lines, recorded) => {
  const wanted = Object.entries(recorded).filter(([key]) => !OF_CALLER.includes(key));
  const [body, usual] = [bodyOf(withKeys(lines)), bodyOf(withKeys())].map(inOneForm);
  expect(body).toEqual(merged(usual, inOneForm(atContainer(Object.fromEntries(wanted)))));
});

const merged = (usual: unknown, over: unknown): unknown => {
  const isMap = (value: unknown): value is object =>
    typeof value === 'object' && value !== null && !Array.isArray(value);
  if (!isMap(usual) || !isMap(over)) return over;
  const all = { ...usual, ...over };
  return Object.fromEntries(
    Object.keys(all).map((key) => [
      key,
      key in over ? merged(Reflect.get(usual, key), Reflect.get(over, key)) : Reflect.get(usual, key),
    ]),
  );
};
