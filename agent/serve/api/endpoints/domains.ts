/** Endpoints for domains, their certificates and settings. No answer contains a key. */

import { z } from 'zod';
import { PROXY_OPTIONS } from '../../../../protocol/base/formats/access.ts';
import { imageNameFault } from '../../../../protocol/base/formats/image-name.ts';
import {
  type DomainRoute,
  domainNameFault,
  MAX_ROUTES_LABEL_LENGTH,
  normalizeDomain,
  readDomainRoutes,
  TOO_MANY_ROUTES_TEXT,
} from '../../../../protocol/base/formats/route.ts';
import {
  MAX_KEPT_HEADERS,
  MAX_TRUSTED_PROXIES,
} from '../../../../protocol/model/objects/types/domain-settings.ts';
import {
  domainSettings,
  domainSettingsCommand,
  saveAcmeDocumentCommand,
} from '../../../../protocol/network/domains/documents.ts';
import { certificateName } from '../../../../protocol/network/domains/orders.ts';
import { isNamedRange } from '../../../../protocol/network/domains/trusted.ts';
import { certificateInfo } from '../../../../protocol/views/queries/domains.ts';
import { findDomainPages, findServedPages } from '../../../../protocol/views/queries/front-pages.ts';
import { ApiError } from '../../../base/api-error.ts';
import { errorText } from '../../../base/system/error-text.ts';
import { orderForRetry } from '../../../features/domains/acme/retry.ts';
import {
  certificatesIn,
  tlsChainWarnings,
  toStoredCertificate,
} from '../../../features/domains/certificate.ts';
import type { DomainsRuntime } from '../../../features/domains/open.ts';
import { trustedProxyRangeFault } from '../../../features/domains/ranges.ts';
import { reportDomains } from '../../../features/domains/report.ts';
import { probeForServerErrors, probeServedFrontPages } from '../../../features/domains/visit.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  memberOf,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';
import { confirmationIn } from '../../requests/query.ts';

const pem = z
  .string()
  .max(50_000, 'the file has over 50,000 characters: omit the certificates that are not needed');
const routesBody = z.strictObject({ routes: z.string() });
const exposeBody = routesBody.extend({
  access: z.string().max(4_096).optional(),
  options: z.array(z.enum(PROXY_OPTIONS)).max(PROXY_OPTIONS.length).optional(),
});
const certificateBody = z.strictObject({ chain: pem, key: pem });
/** Caddy would refuse the configuration of all domains for a name without `_` or `.`. */
const keptHeader = z
  .string()
  .regex(
    /^(?=.*[_.])[\w.-]{1,100}$/,
    'write the full name of a header that has _ or . in it, such as api_key',
  );
const settingsBody = z.strictObject({
  authority: z
    .url({ protocol: /^https$/, error: 'write the https:// address of an ACME directory' })
    .max(2_000)
    .optional(),
  root: pem.nullable().optional(),
  email: z.email('write an address in the form NAME@DOMAIN').max(254).nullable().optional(),
  image: z.string().max(500).optional(),
  trustedProxies: z.array(z.string().max(50)).max(MAX_TRUSTED_PROXIES).optional(),
  keptHeaders: z
    .array(keptHeader)
    .max(MAX_KEPT_HEADERS, `list at most ${MAX_KEPT_HEADERS} headers`)
    .optional(),
});

function routesIn({ routes: text, access }: z.infer<typeof exposeBody>): DomainRoute[] {
  if (text.length > MAX_ROUTES_LABEL_LENGTH) throw new ApiError('BAD_REQUEST', TOO_MANY_ROUTES_TEXT);
  const routes = readDomainRoutes(text);
  if ('why' in routes) throw new ApiError('BAD_REQUEST', routes.why);
  if (routes.length === 0 && access === undefined)
    throw new ApiError('BAD_REQUEST', 'write a name such as shop.example.com');
  return routes;
}

function nameIn({ params }: ApiRequest): string {
  const name = normalizeDomain(params['name'] ?? '');
  const fault = domainNameFault(name);
  if (fault !== null) throw new ApiError('BAD_REQUEST', `'${name}': ${fault}`);
  return name;
}

/** Turns the error of a check into a bad request. */
function checked<T>(check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw new ApiError('BAD_REQUEST', errorText(error));
  }
}

function settingsFault({ image, trustedProxies = [] }: z.infer<typeof settingsBody>): string | null {
  const [fault] = trustedProxies.flatMap((one) =>
    isNamedRange(one) ? [] : (trustedProxyRangeFault(one) ?? []),
  );
  return fault ?? (image === undefined ? null : imageNameFault(image));
}

export const domainEndpoints = {
  'GET /domains': async (request) => ({ data: await reportDomains(memberOf(request)) }),
  'GET /visits/:name': async (request) => {
    const found = readState(request, (state) => findDomainPages(state, request.params['name'] ?? ''));
    if ('code' in found) throw new ApiError(found.code, found.message);
    const visits = found.map(async ({ pages, ...domain }) => {
      const tried = await probeServedFrontPages(pages);
      return { ...domain, faults: tried.flatMap(({ fault }) => fault ?? []) };
    });
    return { data: await Promise.all(visits) };
  },
  'GET /visits/:name/errors': async (request) => {
    const pages = readState(request, (state) => findServedPages(state, request.params['name'] ?? ''));
    if ('code' in pages) throw new ApiError(pages.code, pages.message);
    return { data: await probeForServerErrors(pages) };
  },
  'POST /services/:service/expose': (request) => {
    const [service, given] = [request.params['service'] ?? '', validateBody(exposeBody, request.body)];
    return runAuthorizedCommand(request, {
      ...given,
      ...confirmationIn(request.query),
      command: 'expose',
      service,
      routes: routesIn(given),
    });
  },
  'POST /unexpose': (request) =>
    runAuthorizedCommand(request, {
      command: 'unexpose',
      ...confirmationIn(request.query),
      routes: routesIn(validateBody(routesBody, request.body)),
    }),
  'POST /domains/:name/certificate': async (request) => {
    const [name, pair] = [nameIn(request), validateBody(certificateBody, request.body)];
    const certificate = checked(() => toStoredCertificate(name, pair, null));
    const answer = await runAuthorizedCommand(
      request,
      saveAcmeDocumentCommand('certificate', name, certificate),
    );
    const warnings = [...(answer.warnings ?? []), ...tlsChainWarnings(name, certificate.chain)];
    return { ...answer, warnings, data: certificateInfo(certificate) };
  },
  'POST /domains/:name/retry': async (request) => {
    const name = nameIn(request);
    const order = readState(request, (state) => orderForRetry(state, name));
    if ('code' in order) throw new ApiError(order.code, order.message);
    const ordered = readState(request, (state) => certificateName(state, name));
    const answer = await runAuthorizedCommand(request, saveAcmeDocumentCommand('order', ordered, order));
    return { ...answer, data: { name, replaces: order.replaces ?? null } };
  },
  'GET /domain-settings': async (request) => ({ data: readState(request, domainSettings) }),
  'POST /domain-settings': async (request) => {
    const given = validateBody(settingsBody, request.body);
    const fault = settingsFault(given);
    if (fault) throw new ApiError('BAD_REQUEST', fault);
    const held = readState(request, domainSettings);
    // Drop the stored root certificate when the CA changes: the new CA would not be trusted.
    const { root: text = (given.authority ?? held.authority) === held.authority ? held.root : null } = given;
    const root =
      text === null ? null : checked(() => certificatesIn(text, 'the root certificate file').join(''));
    const { email = held.email } = given;
    const change = readState(request, (state) => domainSettingsCommand(state, { ...given, root, email }));
    const answer = await runAuthorizedCommand(request, change);
    return { ...answer, data: readState(request, domainSettings) };
  },
} satisfies Partial<ApiHandlers<{ domains: DomainsRuntime }>>;
