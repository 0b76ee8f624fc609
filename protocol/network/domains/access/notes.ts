/** Says where a stack is more private, or less so, than its author may think. */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { PUBLIC, readLock } from '../../../base/formats/access.ts';
import { STACK_LABEL } from '../../../base/formats/spec.ts';
import type { State } from '../../../base/state.ts';
import { portsOf } from '../../../model/services/read.ts';
import { domainLocksOf, isPrivate } from './names.ts';

/** `written` is what a file or a command says about the service's own rule. */
export function stillPrivateNotes(state: State, spec: ServiceSpec, written: string | undefined): string[] {
  const own = readLock(written ?? '');
  if ('why' in own) return [];
  return domainLocksOf(state, spec)
    .filter(({ except }) => own.rule === PUBLIC || own.except.some((path) => !except.includes(path)))
    .map(
      ({ domain, rule }) =>
        `the access rule ${rule} of ${domain} still covers ${spec.Name}: an admin can open a path with \`shoal access set ${rule} --domain '${domain}' --except PATH\``,
    );
}

/** `others` are the services that the deploy leaves as they are. */
export function openPortNotes(state: State, deployed: ServiceSpec[], others: ServiceSpec[]): string[] {
  const stack = deployed[0]?.Labels?.[STACK_LABEL];
  const members = [...deployed, ...others.filter(({ Labels }) => stack && Labels?.[STACK_LABEL] === stack)];
  const ports = members.flatMap((spec) =>
    portsOf(spec).map(({ PublishedPort, TargetPort }) => `${PublishedPort || TargetPort} of ${spec.Name}`),
  );
  if (ports.length === 0 || !members.some((spec) => isPrivate(state, spec))) return [];
  return [
    `access rules do not cover published ports (${[...new Set(ports)].join(', ')}): remove them from \`ports\` if they should be private too`,
  ];
}
