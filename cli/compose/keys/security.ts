/** Reads `security_opt` of a service. */
import { resolve } from 'node:path';
import { readTextFile, TextFileError } from '../../base/text/text-file.ts';
import type { ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, readList, readText, reject, type Scope } from '../read/values.ts';
import { addOption, createOptionPath, honoured, type Key } from './key.ts';

/**
 * The security options that Docker's ServiceSpec has a field for, each with its part of `Privileges`. They
 * may be written with `:` or `=`.
 */
const FORMS: Record<string, object> = {
  'no-new-privileges': { NoNewPrivileges: true },
  'no-new-privileges=true': { NoNewPrivileges: true },
  'no-new-privileges=false': { NoNewPrivileges: false },
  'label=disable': { SELinuxContext: { Disable: true } },
  'seccomp=unconfined': { Seccomp: { Mode: 'unconfined' } },
  'apparmor=unconfined': { AppArmor: { Mode: 'disabled' } },
};

/** The remaining security options, which are passed on to the engine unchanged. */
const OTHERS =
  /^(label=(user|role|type|level|filetype):.+|apparmor=.+|systempaths=unconfined|seccomp=builtin)$/;

/**
 * Reads a seccomp profile. As with Docker's clients, the content is sent, so hosts need no copy of the file.
 */
const readProfile = (value: Value, scope: Scope, path: string): object | undefined => {
  try {
    const json = JSON.stringify(JSON.parse(readTextFile(resolve(scope.folder, path))));
    const plain = json.replace(
      /[^ -~]/g,
      (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`,
    );
    return { Seccomp: { Mode: 'custom', Profile: Buffer.from(plain).toString('base64') } };
  } catch (error) {
    if (!(error instanceof TextFileError || error instanceof SyntaxError)) throw error;
    return reject(
      value,
      scope,
      `${path}: ${error instanceof TextFileError ? error.message : 'it is not valid JSON'}`,
    );
  }
};

/** Returns a part of `Privileges`, or the text for Docker. */
const readOne = (value: Value, scope: Scope): object | string | undefined => {
  const text = readText(value, scope);
  if (text === undefined) return undefined;
  const form = text.replace(/^([\w-]+):/, '$1=');
  if (Object.hasOwn(FORMS, form)) return FORMS[form];
  if (OTHERS.test(form)) return form;
  if (form.startsWith('seccomp=')) return readProfile(value, scope, form.slice('seccomp='.length));
  const known = 'no-new-privileges, label:..., apparmor:..., seccomp:... or systempaths=unconfined';
  return expected(value, scope, known);
};

export const SERVICE_SECURITY: Key<ServiceDraft> = honoured((value, draft, scope) => {
  const all = readList(value, scope, 'options', readOne) ?? [];
  const privileges = all.filter((one) => typeof one === 'object');
  const others = all.filter((one) => typeof one === 'string');
  if (privileges.length > 0) addOption(draft, 'ContainerSpec.Privileges', Object.assign({}, ...privileges));
  if (others.length > 0) addOption(draft, createOptionPath('HostConfig.SecurityOpt'), others);
});
