/** Keeps a wildcard's access rule in a stack's backup from locking the domains of other stacks (rule E22). Pure. */

import type { Backup } from '../../../protocol/base/contract/api.ts';
import { isWildcard } from '../../../protocol/base/formats/route.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { fewOf } from '../../../protocol/base/text/few-of.ts';
import { decode } from '../../../protocol/base/wire/codec.ts';
import type { ObjectType } from '../../../protocol/model/objects/type.ts';
import { domainRule, publishedConsole } from '../../../protocol/model/objects/types/access.ts';
import {
  accessRulesOver,
  covers,
  type DomainAccessRule,
  servedRoutes,
} from '../../../protocol/network/domains/access/names.ts';
import { ApiError } from '../../base/api-error.ts';
import { type Change, protectedDomain } from '../mesh-backup/change.ts';
import type { StoredBackup } from '../mesh-backup/request.ts';

type Contents = Pick<Backup | StoredBackup, 'services' | 'objects'>;

function objectsIn<Value>({ objects = [] }: Contents, wanted: ObjectType<Value>) {
  return objects.flatMap(({ type, name, content }) => {
    if (type !== wanted.type || content === null) return [];
    return { name, value: wanted.shape(decode(new Uint8Array(Buffer.from(content, 'base64'))), '') };
  });
}

const accessRulesIn = (contents: Contents): DomainAccessRule[] =>
  objectsIn(contents, domainRule).map(({ name, value }) => ({ ...value, domain: name, stamp: 0 }));

const namesIn = (services: Contents['services']): string[] => [
  ...new Set(services.flatMap(({ spec }) => servedRoutes(spec).map(({ name }) => name))),
];

const namesOfOthers = (held: Contents, stack: string): string[] => [
  ...namesIn(held.services.filter(({ spec }) => spec.Labels?.[STACK_LABEL] !== stack)),
  ...objectsIn(held, publishedConsole).map(({ value }) => value.domain),
];

/** Replaces a new wildcard rule that would cover other stacks' domains by rules on the stack's own domains. Throws if those cannot stand in for it. */
export function sparingOtherSites(change: Change, stack: string, stored: Contents, held: Contents): Change[] {
  const domain = protectedDomain(change);
  if (domain === null || change.action !== 'create' || !isWildcard(domain)) return [change];
  const others = namesOfOthers(held, stack).filter((name) => covers(domain, name));
  if (others.length === 0) return [change];
  const present = accessRulesIn(held);
  const missing = accessRulesIn(stored).filter((accessRule) =>
    present.every((one) => one.domain !== accessRule.domain),
  );
  return namesIn(stored.services).flatMap((name) => {
    const over = accessRulesOver([...present, ...missing], name);
    const accessRule = over.find((one) => one.domain === domain);
    if (!accessRule) return [];
    // Only one rule can be attached to the name itself.
    const isTaken = over.some((one) => one !== accessRule && (one.domain === name || missing.includes(one)));
    if (isTaken || others.some((other) => covers(name, other)))
      throw new ApiError(
        'NOT_ALLOWED',
        `${stack} needs the access rule ${accessRule.rule} on ${domain}, which would also cover ${fewOf(others)}: move those sites, or attach the rule first with \`shoal access set ${accessRule.rule} --domain '${domain}'\``,
      );
    const detail = `instead of ${domain}, which would also cover ${fewOf(others)}`;
    return { ...change, name: `${domainRule.type} ${name}`, detail };
  });
}
