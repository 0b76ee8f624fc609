/** Reads which routes were private at the time of a backup (rule E17). Pure. */

import type { StateBackup } from '../../../protocol/base/contract/api.ts';
import type { RestoreScope } from '../../../protocol/base/contract/backup.ts';
import { decode } from '../../../protocol/base/wire/codec.ts';
import { privateRoutesOfGrants } from '../../../protocol/control/guards/opened-paths.ts';
import { privateRouteText, rulesBypassedOnHost } from '../../../protocol/control/guards/restored-path.ts';
import type { ObjectType } from '../../../protocol/model/objects/type.ts';
import { domainRuleType } from '../../../protocol/model/objects/types/access.ts';
import { stackGrantsType } from '../../../protocol/model/objects/types/stack-grants.ts';
import type { DomainAccessRule } from '../../../protocol/network/domains/access/names.ts';
import { routesAndRules } from '../../../protocol/network/domains/access/ruled-routes.ts';
import type { ParsedStateBackup } from './request.ts';

export type BackupContents = Pick<StateBackup | ParsedStateBackup, 'services' | 'objects'>;

export function objectsInBackup<Value>({ objects = [] }: BackupContents, wanted: ObjectType<Value>) {
  return objects.flatMap(({ type, name, content }) => {
    if (type !== wanted.type || content === null) return [];
    return { name, value: wanted.shape(decode(new Uint8Array(Buffer.from(content, 'base64'))), '') };
  });
}

export const accessRulesIn = (contents: BackupContents): DomainAccessRule[] =>
  objectsInBackup(contents, domainRuleType).map(({ name, value }) => ({ ...value, domain: name, stamp: 0 }));

export function privateRoutesIn(backup: BackupContents & Pick<ParsedStateBackup, 'privateAbove'>): string[] {
  const served = routesAndRules(backup.services.map(({ spec }) => spec)).filter(({ lock }) => lock);
  const grants = objectsInBackup(backup, stackGrantsType).flatMap(({ name: stack, value }) =>
    value.grants.map((grant) => ({ ...grant, stack })),
  );
  const rules = accessRulesIn(backup);
  return [
    ...[...served, ...privateRoutesOfGrants(grants)].map(privateRouteText),
    ...backup.services.flatMap(({ spec }) => rulesBypassedOnHost(rules, spec)).map(({ text }) => text),
    ...(backup.privateAbove ?? []),
  ];
}

export const restoreScopeOf = (stored: ParsedStateBackup, removes: string[] = []): RestoreScope => ({
  removes,
  privateRoutes: stored.privateRoutes ?? privateRoutesIn(stored),
});
