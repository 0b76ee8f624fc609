/**
 * Answers the CA's HTTP challenges (rule E6). Caddy asks its agent about each token. One that is not shoal's
 * is an ordinary request, so an application can order its own certificate. Without the agent Caddy answers
 * every token, so renewals go on.
 */

import { existsSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { join } from 'node:path';
import type { ProxyPlan } from '../../../../protocol/network/domains/proxy.ts';
import { CADDY_MOUNT } from './admin.ts';
import { RETHROW_HANDLER, staticResponse } from './answers.ts';

const SOCKET = 'acme.sock';
const TOKEN = '{http.regexp.acme.1}';
const OWN = 204;
const FOREIGN = 404;

/** The answer to a challenge is its token and the account's thumbprint (RFC 8555). */
export function acmeChallengeRoutes({ sites, thumbprint }: ProxyPlan): object[] {
  const host = sites.filter(({ isOrdered }) => isOrdered).map(({ name }) => name);
  if (thumbprint === null || host.length === 0) return [];
  const proof = { handle: [staticResponse(200, `${TOKEN}.${thumbprint}`)] };
  const goOn = { handle: [{ handler: 'vars', token: 'foreign' }] };
  const askAgent = {
    handler: 'reverse_proxy',
    upstreams: [{ dial: `unix/${CADDY_MOUNT}/${SOCKET}` }],
    rewrite: { method: 'GET', uri: `/${TOKEN}?` },
    // Let's Encrypt waits ten seconds for its answer.
    transport: { protocol: 'http', response_header_timeout: '3s', keep_alive: { enabled: false } },
    handle_response: [{ match: { status_code: [FOREIGN] }, routes: [goOn] }, { routes: [proof] }],
  };
  // A subroute also catches the errors of the routes after it.
  const errors = {
    routes: [{ match: [{ vars: { token: ['foreign'] } }], handle: [RETHROW_HANDLER] }, proof],
  };
  return [
    {
      match: [{ host, path_regexp: { name: 'acme', pattern: '^/\\.well-known/acme-challenge/([\\w-]+)$' } }],
      handle: [{ handler: 'subroute', routes: [{ handle: [askAgent] }], errors }],
    },
  ];
}

type Challenges = Pick<ProxyPlan, 'thumbprint' | 'tokens' | 'answersAllTokens'>;

/**
 * Returns the function that gives the agent's socket its tokens. A plan without an account closes the socket.
 */
export function createChallengeServer(folder: string): (plan: Challenges) => void {
  const path = join(folder, SOCKET);
  let server: Server | undefined;
  let latest: Challenges;
  const isOwn = (token: string) => latest.answersAllTokens || latest.tokens?.includes(token);
  return (plan) => {
    latest = plan;
    // Check that the socket still exists, since each new Caddy gets a new folder.
    if (plan.thumbprint !== null && server?.listening && existsSync(path)) return;
    server?.close();
    server = undefined;
    if (plan.thumbprint === null || !existsSync(folder)) return;
    rmSync(path, { force: true });
    server = createServer(({ url = '' }, response) => {
      response.writeHead(isOwn(url.slice(1)) ? OWN : FOREIGN).end();
    });
    server.on('error', () => undefined);
    server.listen(path).unref();
  };
}
