// Replays requests that the docker command 28.2 sent to a real Swarm of Docker 20.10, and compares the
// answers. In the files names stand for ids, and `form` has each field of Swarm's answer with an empty value
// of its type. `captured.jsonl` has the swarm's routes. `captured-engine.jsonl` has all others, and the
// requests that prepare them: h1 is asked about containers of h2.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { SwarmObject } from '../../../protocol/views/swarm/objects.ts';
import type { Bed } from '../bed.ts';
import { HEAL_MS } from '../run.ts';
import { type Answer, send } from './send.ts';

interface Exchange {
  host: number;
  request: string;
  body?: { JoinToken?: string };
  status: number;
  headers?: Record<string, string>;
  form?: unknown;
  /** sent after an upgrade */
  input?: string;
  /** bytes in an answer that is not JSON */
  output?: string;
  /** a request that is sent while the answer is open */
  meanwhile?: string;
  /** the mesh answers otherwise, on purpose */
  instead?: { status: number; why: string };
}

/** Fields about things that a mesh does not have. */
const ABSENT = [
  /\.(TLSInfo|Dispatcher|CAConfig|VirtualIPs|Gateway|Peers|GenericResources)\b/,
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

export async function replay(bed: Bed, file: string): Promise<void> {
  const lines = readFileSync(join(import.meta.dirname, file), 'utf8')
    .trim()
    .split('\n');
  /** the id of the object that was made last */
  let made = '';
  for (const exchange of lines.map((line): Exchange => JSON.parse(line))) {
    const { host, request, input, meanwhile } = exchange;
    const socket = bed.host(host).shoalSocket;
    const differences = async (): Promise<string[]> => {
      const [line, body] = await filled(bed, exchange);
      const answer = await send<{ Id?: string }>(socket, line.replace('MADE', made), body, {
        input,
        meanwhile: meanwhile === undefined ? undefined : () => send(socket, meanwhile),
      });
      if (answer.status === 201) made = answer.body.Id ?? '';
      return differencesOf(exchange, answer);
    };
    // Tasks have some fields only once they run.
    if (request.startsWith('GET') && !meanwhile)
      await expect.poll(differences, { message: request, timeout: HEAL_MS }).toEqual([]);
    else expect(await differences(), request).toEqual([]);
  }
}

function differencesOf(exchange: Exchange, answer: Answer<unknown>): string[] {
  const { form, headers = {}, output = '', instead = exchange } = exchange;
  if (answer.status !== instead.status) return [`${answer.status} ${JSON.stringify(answer.body)}`];
  const found = new Set(fieldsOf(answer.body));
  return [
    ...fieldsOf(form).filter((field) => !found.has(field) && !ABSENT.some((absent) => absent.test(field))),
    ...Object.keys(headers).filter((name) => answer.headers[name] !== headers[name]),
    ...(String(answer.body).includes(output) ? [] : [JSON.stringify(answer.body)]),
  ];
}
