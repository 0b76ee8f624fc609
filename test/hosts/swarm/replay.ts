// Replays requests that the docker command 28.2 sent to a real Swarm of Docker 20.10, and compares the answers.
// In `captured.jsonl` names stand for ids, and `form` has each field of Swarm's answer with an empty value of its type.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { SwarmObject } from '../../../protocol/swarm/objects.ts';
import type { Bed } from '../bed.ts';
import { HEAL_MS } from '../run.ts';
import { send } from './send.ts';

interface Exchange {
  host: number;
  request: string;
  body?: { JoinToken?: string };
  status: number;
  form?: unknown;
  /** the mesh answers otherwise, on purpose */
  instead?: { status: number; why: string };
}

/** Fields about things that a mesh does not have. */
const ABSENT = [
  /\.(TLSInfo|Raft|Dispatcher|CAConfig|DataPathPort|VirtualIPs|Gateway|Peers|GenericResources)\b/,
  /\.NetworksAttachments\[\]\.Network\.(?!ID|Spec\.Name)/,
  // The pause before a restart grows, and updates are watched only if their service says so.
  /\.(RestartPolicy\.Delay|Monitor)\b/,
];

/** Lists each field with its type, such as `.Version.Index: number`. */
function fieldsOf(value: unknown, path = ''): string[] {
  if (value === null || value === undefined) return [];
  if (Array.isArray(value)) return [`${path}: list`, ...value.flatMap((item) => fieldsOf(item, `${path}[]`))];
  const inner = typeof value === 'object' ? Object.entries(value) : [];
  return [`${path}: ${typeof value}`, ...inner.flatMap(([key, one]) => fieldsOf(one, `${path}.${key}`))];
}

/** Puts in what differs from run to run: the present version, a task, and a join token. */
async function filled(bed: Bed, { request, body }: Exchange): Promise<[string, unknown]> {
  const get = async <T>(path: string): Promise<T> =>
    (await send<T>(bed.host(1).shoalSocket, `GET ${path}`)).body;
  const [, object] = / (.*)\/update.*NOW/.exec(request) ?? [];
  if (object) return [request.replace('NOW', `${(await get<SwarmObject>(object)).Version.Index}`), body];
  if (request.includes('TASK'))
    return [request.replace('TASK', `${(await get<SwarmObject[]>('/tasks'))[0]?.ID}`), body];
  if (!body?.JoinToken) return [request, body];
  return [
    request,
    { ...body, JoinToken: (await get<{ JoinTokens: { Manager: string } }>('/swarm')).JoinTokens.Manager },
  ];
}

export async function replay(bed: Bed): Promise<void> {
  const lines = readFileSync(join(import.meta.dirname, 'captured.jsonl'), 'utf8')
    .trim()
    .split('\n');
  for (const exchange of lines.map((line): Exchange => JSON.parse(line))) {
    const { host, request, form, instead = exchange } = exchange;
    const wanted = fieldsOf(form).filter((field) => !ABSENT.some((absent) => absent.test(field)));
    const differences = async (): Promise<string[]> => {
      const { status, body } = await send(bed.host(host).shoalSocket, ...(await filled(bed, exchange)));
      if (status !== instead.status) return [`${status} ${JSON.stringify(body)}`];
      const found = new Set(fieldsOf(body));
      return wanted.filter((field) => !found.has(field));
    };
    // Tasks have some fields only once they run.
    if (request.startsWith('GET'))
      await expect.poll(differences, { message: request, timeout: HEAL_MS }).toEqual([]);
    else expect(await differences(), request).toEqual([]);
  }
}
