/** Reads bodies and query parameters as Docker does. */
import { z } from 'zod';
import { parseJson, readBodyBytes } from '../requests/read-body.ts';
import { DockerError, type DockerRequest } from './handler.ts';

/**
 * The parsed body, untrusted; undefined without one. The request can still be passed to an engine afterwards.
 */
export async function readJsonBody(request: DockerRequest): Promise<unknown> {
  request.bytes ??= await readBodyBytes(request.message);
  return parseJson(request.bytes);
}

type WithQuery = Pick<DockerRequest, 'query'>;

export const queryFlag = ({ query }: WithQuery, name: string): boolean =>
  !['', '0', 'no', 'false', 'none'].includes((query.get(name) ?? '').trim().toLowerCase());

/**
 * Reads seconds since 1970, with or without a fraction, and returns milliseconds. Docker takes 0 as no time.
 */
export function queryTimeMs({ query }: WithQuery, name: string): number | undefined {
  const text = query.get(name) || '0';
  if (/^-?\d{1,12}(\.\d+)?$/.test(text)) return Number(text) * 1000 || undefined;
  throw new DockerError(400, `invalid value for ${name}: "${text}" is not a number of seconds since 1970`);
}

/** The values of each filter that was given. No list is empty. */
export type DockerFilters<Name extends string = string> = Partial<Record<Name, string[]>>;

const filterValues = z.union([z.array(z.string()), z.record(z.string(), z.boolean()).transform(Object.keys)]);
const filterForms = z.record(z.string(), filterValues.nullable()).nullable();

/**
 * Reads both `{"name":{"web":true}}` and `{"name":["web"]}`. Refuses filters that are not in `known`, if that
 * is given.
 */
export function dockerFiltersOf<Name extends string>(
  { query }: WithQuery,
  known?: readonly Name[],
): DockerFilters<Name> {
  const given = Object.entries(parseFilters(query.get('filters') || '{}') ?? {});
  const [unknown] = given.find(([name]) => known?.every((each) => each !== name)) ?? [];
  if (unknown !== undefined) throw new DockerError(400, `Invalid filter '${unknown}'`);
  return Object.fromEntries(given.filter(([, values]) => values?.length)) as DockerFilters<Name>;
}

function parseFilters(text: string): z.infer<typeof filterForms> {
  try {
    return filterForms.parse(JSON.parse(text));
  } catch {
    throw new DockerError(400, 'invalid filter: write JSON such as {"name":["web"]}');
  }
}

/** True if the labels meet all values of a label filter, each `KEY` or `KEY=VALUE`. */
export const matchesLabelFilter = (
  labels: Record<string, string> | undefined,
  wanted: string[] = [],
): boolean =>
  wanted.every((each) => {
    const [key = '', value] = each.split(/=(.*)/s);
    return !!labels && Object.hasOwn(labels, key) && (value === undefined || labels[key] === value);
  });
