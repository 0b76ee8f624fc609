/** Lists the values of a release that its output may quote, each with the name to show instead (rule C95). */

import type { TaskTemplate } from '../../../protocol/base/contract/spec.ts';
import { CREATE_OPTIONS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { replaceValues } from '../../../protocol/base/formats/values.ts';
import type { State } from '../../../protocol/base/state.ts';
import { unpackFolder } from '../../../protocol/model/files/folder.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { readFileVersion } from '../../../protocol/model/objects/files/versions.ts';
import { specKeyInWords } from '../../../protocol/model/services/changes.ts';
import { filledValuesIn, lacksFilledPlaces } from '../../../protocol/model/services/filled-values.ts';
import { parseCreateLabel } from '../../../protocol/model/services/options/created.ts';
import type { Service } from '../../../protocol/model/services/read.ts';

export interface NamedValue {
  /** what is shown instead */
  name: string;
  value: string;
  isSecret: boolean;
  /** any piece of it may be the value of a variable */
  isOpaque?: boolean;
}

const named = (name: string, value: string): NamedValue => ({ name, value, isSecret: false });

export const variableValues = ({ ContainerSpec }: TaskTemplate): NamedValue[] =>
  (ContainerSpec.Env ?? []).map((variable) => {
    const [name, ...value] = variable.split('=');
    return named(`$${name}`, value.join('='));
  });

type FileValue = NamedValue & { isOfCompose: boolean };

/** Null: this host cannot read one of the files. */
export function fileValues(state: State, task: TaskTemplate, kind: 'secret' | 'config'): FileValue[] | null {
  const values: FileValue[] = [];
  for (const { name, id } of fileUses({ TaskTemplate: task }).filter((use) => use.kind === kind)) {
    const content = readFileContent(state, id);
    if (!content) return null;
    const files = content.isFolder
      ? unpackFolder(content.bytes).flatMap((file) => file.content ?? [])
      : [content.bytes];
    // Compose fills variables only into the files that it defines.
    const isOfCompose = !content.isFolder && typeof readFileVersion(state.table, id)?.stack === 'string';
    for (const bytes of files)
      values.push({
        name: `[${kind} ${name}]`,
        value: new TextDecoder().decode(bytes),
        isSecret: kind === 'secret',
        isOfCompose,
      });
  }
  return values;
}

/** `--flag value` and `key=value`, with or without quotes. */
const OPTIONS = [
  /(?<!\S)(--?\w[\w-]*)(?:=|\s+(?!-))(?=(?:"([^"]*)"|'([^']*)'|([^\s;"']+)))/g,
  /(?<![\w.-])([\w.-]+)=(?=(?:"([^"]*)"|'([^']*)'|([^\s,;&"']+)))/g,
];
const URL_LOGIN = /:\/\/[^\s:/]*:\S+@/g;

/** Finds the values of options and the logins of URLs in a command or in a list of options. */
export const optionValues = (text: string): NamedValue[] => [
  ...OPTIONS.flatMap((pattern) => [...text.matchAll(pattern)]).map(([, option, double, single, bare]) =>
    named(`[value of ${option}]`, double ?? single ?? bare ?? ''),
  ),
  ...[...text.matchAll(URL_LOGIN)].map(([login]) => named('[login]', login)),
];

export const commandWords = ({ ContainerSpec: { Command, Args, Healthcheck } }: TaskTemplate): string[] =>
  [Command, Args, Healthcheck?.Test].flatMap((command) => command ?? []);

/** Errors are about programs, which are names. */
const isProgramOf = ({ ContainerSpec: { Command, Args } }: TaskTemplate, word: string): boolean =>
  [Command?.[0], Args?.[0]].includes(word) && !/[\s=]/.test(word);

/** A word with spaces is a script, and so not the value of the flag before it. */
export function commandValues(task: TaskTemplate): NamedValue[] {
  const words = commandWords(task);
  return words.flatMap((word, at) => {
    const isOfFlag = /^-\S*$/.test(words[at - 1] ?? '') && !/\s/.test(word);
    return optionValues(isOfFlag ? `${words[at - 1]} ${word}` : word);
  });
}

/** Lists the values that Compose has filled into these texts. */
export const filledValues = (state: State, service: Service, texts: readonly string[]): NamedValue[] =>
  filledValuesIn(state, service, texts).map(({ name, value }) => named(`$${name}`, value));

/**
 * Errors are about flags, which are names, and no program reads a comment. Both share much with any message.
 */
const FLAG_OR_COMMENT = /(?<!\S)--[a-z][a-z-]*(?![^\s=])|^[ \t]*#[ \t].*/gm;

/** Lists these words of commands and these values as opaque, unless a deploy has told what it filled in. */
export function opaqueValues(
  state: State,
  { service, task }: { service: Service; task: TaskTemplate },
  words: readonly string[],
  values: readonly NamedValue[] = [],
): NamedValue[] {
  if (!lacksFilledPlaces(state, service, task)) return [];
  const ofWords = words.filter((word) => !isProgramOf(task, word)).map((word) => named('[command]', word));
  return [...values, ...ofWords].map((one) => ({
    ...one,
    value: one.value.replace(FLAG_OR_COMMENT, '\n'),
    isOpaque: true,
  }));
}

/** Lists the other values of the settings, where `isWanted` accepts the keys that lead to them. */
export function settingValues(
  task: TaskTemplate,
  isWanted: (path: readonly string[]) => boolean = () => true,
): NamedValue[] {
  const { Env: _variables, ...container } = task.ContainerSpec;
  const { platform: _platform, ...created } =
    parseCreateLabel(container.Labels?.[CREATE_OPTIONS_LABEL]) ?? {};
  const values: NamedValue[] = [];
  replaceValues({ ...task, ...created, ContainerSpec: container }, (value, path) => {
    const [first = '', second = first] = path;
    const setting = ['ContainerSpec', 'HostConfig'].includes(first) ? second : first;
    const isName = /^--?[\w-]+$/.test(value) || isProgramOf(task, value);
    if (isWanted(path) && !isName)
      values.push(named(`[${specKeyInWords(setting)}]`, value), ...optionValues(value));
    return value;
  });
  return values;
}
