/** Replaces values of variables and secrets by their names, in text that shoal shows unasked (rule C95). */

import { unescape as unescapeUrl } from 'node:querystring';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { ClaimId } from '../../../protocol/base/engine.ts';
import { slotService, splitClaimId } from '../../../protocol/base/slot.ts';
import type { State } from '../../../protocol/base/state.ts';
import { unpackFolder } from '../../../protocol/model/files/folder.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { serviceVersions } from '../../../protocol/model/services/releases/numbers.ts';

export interface NamedValue {
  /** what is shown instead */
  name: string;
  value: string;
  isSecret: boolean;
}

/** Shorter variables, such as `80` or `true`, occur in most lines by chance. */
const MIN_CHARACTERS = 8;
const URL_PASSWORD = /:\/\/[^\s:/]*:(\S+)@/g;
/** A secret may be a file of settings, with `KEY=value`, `key: value` or JSON. */
const SETTING_VALUE = /[=:] *(?:"([^"\n]*)"|'([^'\n]*)'|([^\n]*))/g;
const WORD = /[\p{L}\p{N}]/u;

/** Programs print a value line by line, and a setting or the password of a URL by itself. */
function partsOf({ value, isSecret }: NamedValue): string[] {
  const lines = value.split(/[\r\n]+/).map((line) => line.trim());
  const long = lines.filter((line) => line.length >= MIN_CHARACTERS);
  const passwords = [...value.matchAll(URL_PASSWORD)].map(([, password = '']) => password);
  const settings = [...value.matchAll(SETTING_VALUE)]
    .map(([, double, single, bare = '']) => (double ?? single ?? bare).trim())
    .filter((setting) => setting.length >= MIN_CHARACTERS);
  const parts = [
    ...long,
    ...(isSecret ? [value.trim(), ...settings] : []),
    ...passwords,
    ...passwords.map((one) => unescapeUrl(one)),
  ];
  return [...new Set(parts.flatMap((part) => [part, part.replace(/\s+/g, ' ')]))].filter((part) => part);
}

/** A short part counts only as a whole word, or the password `app` would hide half of `application`. */
function* placesOf(text: string, part: string): Generator<{ from: number; to: number }> {
  for (let from = text.indexOf(part); from >= 0; from = text.indexOf(part, from + part.length)) {
    const to = from + part.length;
    if (part.length >= MIN_CHARACTERS || !WORD.test(text.charAt(from - 1) + text.charAt(to)))
      yield { from, to };
  }
}

export type Mask = (text: string) => string;

/** Shorten a text only after masking it, since a value that was cut is not found. */
export function createMask(values: readonly NamedValue[]): Mask {
  const parts = values.flatMap((one) => partsOf(one).map((part) => ({ part, name: one.name })));
  return (text) => {
    const places = parts
      .flatMap(({ part, name }) => [...placesOf(text, part)].map((place) => ({ ...place, name })))
      .sort((a, b) => a.from - b.from || b.to - a.to);
    let masked = '';
    let end = 0;
    for (const { from, to, name } of places) {
      if (to <= end) continue;
      masked += text.slice(end, Math.max(end, from)) + name;
      end = to;
    }
    return masked + text.slice(end);
  };
}

function taskTemplateOf(state: State, claim: ClaimId): ServiceSpec['TaskTemplate'] | undefined {
  const service = state.services.get(slotService(claim));
  const { generation } = splitClaimId(claim);
  if (!service) return undefined;
  if (generation === service.generation || service.alike.includes(generation))
    return service.spec.TaskTemplate;
  return serviceVersions(state, service.id).find(({ generations }) => generations.includes(generation))?.task;
}

/** Returns the mask for a container's own release. Null: this host lacks some values, so show nothing. */
export function maskOfClaim(state: State, claim: ClaimId): Mask | null {
  const TaskTemplate = taskTemplateOf(state, claim);
  if (!TaskTemplate) return null;
  const values: NamedValue[] = [];
  for (const { kind, name, id } of fileUses({ TaskTemplate })) {
    if (kind === 'config') continue;
    const content = readFileContent(state, id);
    if (!content) return null;
    const files = content.isFolder
      ? unpackFolder(content.bytes).flatMap((file) => file.content ?? [])
      : [content.bytes];
    for (const bytes of files)
      values.push({ name: `[secret ${name}]`, value: new TextDecoder().decode(bytes), isSecret: true });
  }
  for (const variable of TaskTemplate.ContainerSpec.Env ?? []) {
    const [name, ...value] = variable.split('=');
    values.push({ name: `$${name}`, value: value.join('='), isSecret: false });
  }
  return createMask(values);
}
