import { tryOr } from '../../../base/failures/try-or.ts';
import { flag, object, oneOf, optional, refine, text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

interface Privileges {
  NoNewPrivileges?: boolean | undefined;
  SELinuxContext?: { Disable?: boolean | undefined } | undefined;
  /** `Profile`: only for `custom`, JSON in base64 */
  Seccomp?:
    | { Mode?: 'default' | 'unconfined' | 'custom' | undefined; Profile?: string | undefined }
    | undefined;
  AppArmor?: { Mode?: 'default' | 'disabled' | undefined } | undefined;
}

/** Decodes a profile, in which non-ASCII characters are escaped; undefined if the text is not base64. */
const textOf = (base64 = ''): string | undefined => {
  // Stored rows may have either alphabet, and any padding.
  const letters = base64.replaceAll('-', '+').replaceAll('_', '/').replace(/=+$/, '');
  const bytes = tryOr(undefined, () => Uint8Array.fromBase64(letters));
  return bytes && Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');
};

const profile = refine(text(60_000), (read) => textOf(read)?.startsWith('{'), 'a profile as JSON in base64');

export const NO_NEW_PRIVILEGES_PATTERN = /^no-new-privileges(?:[=:](?:true|false))?$/;

const securityOptions = ({ NoNewPrivileges, SELinuxContext, Seccomp, AppArmor }: Privileges): string[] => [
  ...(NoNewPrivileges ? ['no-new-privileges=true'] : []),
  ...(SELinuxContext?.Disable ? ['label=disable'] : []),
  ...(Seccomp?.Mode === 'unconfined' ? ['seccomp=unconfined'] : []),
  ...(Seccomp?.Mode === 'custom' ? [`seccomp=${textOf(Seccomp.Profile) ?? ''}`] : []),
  ...(AppArmor?.Mode === 'disabled' ? ['apparmor=unconfined'] : []),
];

export const privilegesOption: SpecOption<Privileges> = {
  key: 'TaskTemplate.ContainerSpec.Privileges',
  check: object({
    NoNewPrivileges: optional(flag),
    SELinuxContext: optional(object({ Disable: optional(flag) })),
    Seccomp: optional(
      object({ Mode: optional(oneOf('default', 'unconfined', 'custom')), Profile: optional(profile) }),
    ),
    AppArmor: optional(object({ Mode: optional(oneOf('default', 'disabled')) })),
  }),
  toDocker: (value) => ({ HostConfig: { SecurityOpt: securityOptions(value) } }),
  name: 'security_opt',
  reach: {
    of: (value) =>
      securityOptions(value).every((one) => NO_NEW_PRIVILEGES_PATTERN.test(one)) ? 'stack' : 'host',
  },
};
