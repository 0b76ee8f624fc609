// A stand-in for the calls of Cloudflare's API that shoal makes, with the paging, limits and errors that its
// documentation describes.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

export const TOKENS = { edit: 'edit-0123456789abcdefghij', read: 'read-0123456789abcdefghij' };
/** far below the real one, so that each list has several pages */
const LARGEST_PAGE = 4;

type Held = { id?: string; name: string; type: string; content: string; ttl?: number; proxied?: boolean };
type Reply = [status: number, body: object];

const refusal = (status: number, code: number, message: string): Reply => [
  status,
  { success: false, errors: [{ code, message }], result: null },
];

export async function startCloudflare(zone: string, given: Held[] = [], host = '127.0.0.1', port = 0) {
  let ids = 0;
  const state = {
    records: given.map((one): Held => ({ ...one, id: `${ids++}` })),
    isLimited: false,
    /** that of the free plan; null: the account has one quota for all zones */
    quota: 200 as number | null,
  };
  function batch({ deletes, posts }: { deletes: { id: string }[]; posts: Held[] }): Reply {
    const next = state.records.filter(({ id }) => !deletes.some((one) => one.id === id));
    if (next.length + deletes.length !== state.records.length)
      return refusal(404, 81044, 'Record does not exist.');
    for (const post of posts) {
      const same = next.filter(({ name }) => name === post.name);
      if (same.some(({ content }) => content === post.content))
        return refusal(400, 81058, 'An identical record already exists.');
      if (same.some(({ type }) => type === 'CNAME'))
        return refusal(400, 81054, 'A CNAME record with that host already exists.');
      if (post.ttl !== 1 && (post.ttl ?? 0) < 60)
        return refusal(400, 9021, 'TTL must be between 60 and 86400 seconds, or 1 for Automatic.');
      next.push({ ...post, id: `${ids++}` });
    }
    if (posts.length > 0 && next.length > (state.quota ?? Number.POSITIVE_INFINITY))
      return refusal(400, 81045, 'Record quota exceeded.');
    state.records = next;
    return [200, { success: true, errors: [], result: {} }];
  }
  function list({ pathname, searchParams }: URL): Reply {
    if (pathname === '/zones')
      return [200, { success: true, result: searchParams.get('name') === zone ? [{ id: 'z1' }] : [] }];
    if (pathname.endsWith('/dns_records/usage'))
      return [
        200,
        { success: true, result: { record_usage: state.records.length, record_quota: state.quota } },
      ];
    const [page, size] = [
      Number(searchParams.get('page')),
      Math.min(LARGEST_PAGE, Number(searchParams.get('per_page'))),
    ];
    const result_info = { page, per_page: size, total_pages: Math.ceil(state.records.length / size) };
    return [200, { success: true, result: state.records.slice((page - 1) * size, page * size), result_info }];
  }
  const server = createServer(async (request, response) => {
    const token = request.headers.authorization?.replace('Bearer ', '');
    const isWrite = request.method === 'POST';
    const [status, body] = state.isLimited
      ? refusal(429, 971, 'Please wait and consider throttling your request speed')
      : token !== TOKENS.edit && (isWrite || token !== TOKENS.read)
        ? refusal(403, 10000, 'Authentication error')
        : isWrite
          ? batch((await json(request)) as Parameters<typeof batch>[0])
          : list(new URL(request.url ?? '', 'http://api'));
    response.writeHead(status, state.isLimited ? { 'retry-after': '42' } : {}).end(JSON.stringify(body));
  });
  await once(server.listen(port, host), 'listening');
  const url = `http://${host}:${(server.address() as AddressInfo).port}`;
  return Object.assign(state, { url, close: () => server.close().closeAllConnections() });
}
