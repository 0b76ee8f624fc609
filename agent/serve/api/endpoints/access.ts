/** Endpoints for access rules and the published console. */

import { z } from 'zod';
import {
  domainNameFault,
  isWildcardDomain,
  normalizeDomain,
} from '../../../../protocol/base/formats/route.ts';
import { loadObject } from '../../../../protocol/model/objects/store.ts';
import {
  accessRuleType,
  CONSOLE_OBJECT_NAME,
  MAX_AUTH_HEADERS,
  MAX_EXCEPTED_PATHS,
  publishedConsoleType,
} from '../../../../protocol/model/objects/types/access.ts';
import {
  nowPublicNotes,
  replacedRuleNotes,
  uncheckedAuthServiceNote,
} from '../../../../protocol/network/domains/access/notes.ts';
import {
  listAccessRules,
  publishConsoleCommand,
  removeRuleCommand,
  setAccessRuleCommands,
} from '../../../../protocol/network/domains/access/rules.ts';
import { unsafeAskProxyWarning } from '../../../../protocol/network/domains/old-proxy.ts';
import { consoleRoute } from '../../../../protocol/network/domains/routes.ts';
import { authServiceTest } from '../../../../protocol/views/queries/visits.ts';
import { ApiError } from '../../../base/api-error.ts';
import { allowedRangeFault } from '../../../features/domains/ranges.ts';
import { probeSignInService } from '../../../features/domains/visit.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiHandlers, readState, runAuthorizedCommand } from '../../requests/handler.ts';

const BCRYPT_COST = 10;
const isPassword = (text: string): boolean => /^\P{Cc}+$/u.test(text) && Buffer.byteLength(text) <= 72;

const ruleBody = z.strictObject({
  name: z.string().max(200),
  allow: z.array(z.string().max(300)).max(200, 'a rule has at most 200 ranges').optional(),
  user: z
    .strictObject({
      name: z.string().regex(/^[\w.@+-]{1,64}$/, 'use up to 64 letters, digits and . _ @ + -'),
      password: z.string().refine(isPassword, 'use one line of 1 to 72 bytes'),
    })
    .optional(),
  removeUsers: z.array(z.string().max(64)).max(50).optional(),
  ask: z.string().max(260).optional(),
  headers: z
    .array(
      z.string().regex(/^[a-z][\w-]{0,99}$/i, 'write the name of a header, such as X-Auth-Request-Email'),
    )
    .max(MAX_AUTH_HEADERS, `a rule has at most ${MAX_AUTH_HEADERS} headers`)
    .optional(),
  domains: z.array(z.string().max(300)).max(50).optional(),
  removeDomains: z.array(z.string().max(300)).max(50).optional(),
  except: z
    .array(z.string().regex(/^\/[^\s,]*$/, 'write a path such as /api/health or /hooks/*'))
    .max(MAX_EXCEPTED_PATHS)
    .optional(),
});
const consoleBody = z.strictObject({ domain: z.string().max(300), rule: z.string().max(200) });

export const accessRuleEndpoints = {
  'GET /access': async (request) => ({ data: readState(request, listAccessRules) }),
  'POST /access': async (request) => {
    const { user, ...change } = validateBody(ruleBody, request.body);
    const [fault] = (change.allow ?? []).flatMap((range) => allowedRangeFault(range) ?? []);
    if (fault) throw new ApiError('BAD_REQUEST', fault);
    const hashed = user && {
      name: user.name,
      hash: await (await import('bcryptjs')).hash(user.password, BCRYPT_COST),
    };
    const plan = () => orFail(readState(request, (state) => setAccessRuleCommands(state, change, hashed)));
    const { ask } = plan().value;
    const warning = ask ? readState(request, unsafeAskProxyWarning) : null;
    const hasAsked = readState(request, (state) => loadObject(state, accessRuleType, change.name)?.ask);
    if (warning !== null && !hasAsked) throw new ApiError('BAD_REQUEST', warning);
    const notes = readState(request, (state) => [
      ...replacedRuleNotes(state, change),
      ...nowPublicNotes(state, change),
    ]);
    // Other changes, such as a narrower range, must work even while the service admits everybody.
    if (ask && (change.ask || change.domains)) {
      const target = readState(request, (state) =>
        authServiceTest(state, ask, change.name, change.domains?.map(normalizeDomain)),
      );
      const admits = await probeSignInService(target);
      if (admits) throw new ApiError('BAD_REQUEST', admits);
      if (admits === undefined)
        notes.push(readState(request, (state) => uncheckedAuthServiceNote(state, ask.service)));
    }
    const answers = [];
    for (const one of plan().commands) answers.push(await runAuthorizedCommand(request, one));
    if (warning !== null) notes.push(warning);
    return { ...answers.at(-1), data: { name: change.name, notes } };
  },
  'DELETE /access/:name': (request) =>
    runAuthorizedCommand(
      request,
      orFail(readState(request, (state) => removeRuleCommand(state, request.params['name'] ?? ''))),
    ),
  'POST /console': async (request) => {
    const given = validateBody(consoleBody, request.body);
    const data = { ...given, domain: normalizeDomain(given.domain.replace(/^https:\/\/|\/$/gi, '')) };
    if (domainNameFault(data.domain) !== null || isWildcardDomain(data.domain))
      throw new ApiError(
        'BAD_REQUEST',
        'the console needs a domain with HTTPS and no path or wildcard, such as console.example.com',
      );
    return {
      ...(await runAuthorizedCommand(
        request,
        orFail(readState(request, (state) => publishConsoleCommand(state, data))),
      )),
      data,
    };
  },
  'DELETE /console': async (request) => {
    const removed = readState(request, consoleRoute)?.domain;
    if (removed === undefined) throw new ApiError('NOT_FOUND', 'the console is not published');
    const answer = await runAuthorizedCommand(request, {
      command: 'removeObject',
      type: publishedConsoleType.type,
      name: CONSOLE_OBJECT_NAME,
    });
    return { ...answer, data: { removed } };
  },
} satisfies Partial<ApiHandlers>;
