/** Endpoints for access rules and the published console. */

import { z } from 'zod';
import { cleanName, isWildcard, nameFault } from '../../../../protocol/base/formats/route.ts';
import {
  CONSOLE,
  MAX_HEADERS,
  MAX_OPEN_PATHS,
  publishedConsole,
} from '../../../../protocol/model/objects/types/access.ts';
import {
  openedNotes,
  replacedRuleNotes,
  untriedAskNote,
} from '../../../../protocol/network/domains/access/notes.ts';
import {
  listAccess,
  publishingConsole,
  removingRule,
  settingRule,
} from '../../../../protocol/network/domains/access/rules.ts';
import { unsafeAskText } from '../../../../protocol/network/domains/old-proxy.ts';
import { consoleOf } from '../../../../protocol/network/domains/routes.ts';
import { signInTarget } from '../../../../protocol/views/queries/visits.ts';
import { ApiError } from '../../../base/api-error.ts';
import { allowFault } from '../../../features/domains/ranges.ts';
import { trySignIn } from '../../../features/domains/visit.ts';
import { readBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { command, type Handlers, read } from '../../requests/handler.ts';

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
    .max(MAX_HEADERS, `a rule has at most ${MAX_HEADERS} headers`)
    .optional(),
  domains: z.array(z.string().max(300)).max(50).optional(),
  removeDomains: z.array(z.string().max(300)).max(50).optional(),
  except: z
    .array(z.string().regex(/^\/[^\s,]*$/, 'write a path such as /api/health or /hooks/*'))
    .max(MAX_OPEN_PATHS)
    .optional(),
});
const consoleBody = z.strictObject({ domain: z.string().max(300), rule: z.string().max(200) });

export const access = {
  'GET /access': async (request) => ({ data: read(request, listAccess) }),
  'POST /access': async (request) => {
    const { user, ...change } = readBody(ruleBody, request.body);
    const [fault] = (change.allow ?? []).flatMap((range) => allowFault(range) ?? []);
    if (fault) throw new ApiError('BAD_REQUEST', fault);
    const hashed = user && {
      name: user.name,
      hash: await (await import('bcryptjs')).hash(user.password, BCRYPT_COST),
    };
    const plan = () => orFail(read(request, (state) => settingRule(state, change, hashed)));
    const { ask } = plan().value;
    const notes = read(request, (state) => [
      ...replacedRuleNotes(state, change),
      ...openedNotes(state, change),
    ]);
    // Other changes, such as a narrower range, must work even while the service admits everybody.
    if (ask && (change.ask || change.domains)) {
      const target = read(request, (state) =>
        signInTarget(state, ask, change.name, change.domains?.map(cleanName)),
      );
      const admits = await trySignIn(target);
      if (admits) throw new ApiError('BAD_REQUEST', admits);
      if (admits === undefined) notes.push(read(request, (state) => untriedAskNote(state, ask.service)));
    }
    const answers = [];
    for (const one of plan().commands) answers.push(await command(request, one));
    const warning = ask ? read(request, unsafeAskText) : null;
    if (warning !== null) notes.push(warning);
    return { ...answers.at(-1), data: { name: change.name, notes } };
  },
  'DELETE /access/:name': (request) =>
    command(request, orFail(read(request, (state) => removingRule(state, request.params['name'] ?? '')))),
  'POST /console': async (request) => {
    const given = readBody(consoleBody, request.body);
    const data = { ...given, domain: cleanName(given.domain.replace(/^https:\/\/|\/$/gi, '')) };
    if (nameFault(data.domain) !== null || isWildcard(data.domain))
      throw new ApiError(
        'BAD_REQUEST',
        'the console needs a domain with HTTPS and no path or wildcard, such as console.example.com',
      );
    return {
      ...(await command(request, orFail(read(request, (state) => publishingConsole(state, data))))),
      data,
    };
  },
  'DELETE /console': async (request) => {
    const removed = read(request, consoleOf)?.domain;
    if (removed === undefined) throw new ApiError('NOT_FOUND', 'the console is not published');
    const answer = await command(request, {
      command: 'removeObject',
      type: publishedConsole.type,
      name: CONSOLE,
    });
    return { ...answer, data: { removed } };
  },
} satisfies Partial<Handlers>;
