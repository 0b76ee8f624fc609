/** Lists the values of a release that its output may quote, each with the name to show instead (rule C95). */

import type { TaskTemplate } from '../../../protocol/base/contract/spec.ts';
import { CREATE_OPTIONS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { replaceValues } from '../../../protocol/base/formats/values.ts';
import type { State } from '../../../protocol/base/state.ts';
import { unpackFolder } from '../../../protocol/model/files/folder.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { specKeyInWords } from '../../../protocol/model/services/changes.ts';
import { filledValuesIn } from '../../../protocol/model/services/filled-values.ts';
import { parseCreateLabel } from '../../../protocol/model/services/options/created.ts';
import type { Service } from '../../../protocol/model/services/read.ts';

export interface NamedValue {
  /** what is shown instead */
  name: string;
  value: string;
  isSecret: boolean;
}

const named = (name: string, value: string): NamedValue => ({ name, value, isSecret: false });

export const variableValues = ({ ContainerSpec }: TaskTemplate): NamedValue[] =>
  (ContainerSpec.Env ?? []).map((variable) => {
    const [name, ...value] = variable.split('=');
    return named(`$${name}`, value.join('='));
  });

/** Null: this host cannot read one of the files. */
export function fileValues(state: State, task: TaskTemplate, kind: 'secret' | 'config'): NamedValue[] | null {
  const values: NamedValue[] = [];
  for (const { name, id } of fileUses({ TaskTemplate: task }).filter((use) => use.kind === kind)) {
    const content = readFileContent(state, id);
    if (!content) return null;
    const files = content.isFolder
      ? unpackFolder(content.bytes).flatMap((file) => file.content ?? [])
      : [content.bytes];
    for (const bytes of files)
      values.push({
        name: `[${kind} ${name}]`,
        value: new TextDecoder().decode(bytes),
        isSecret: kind === 'secret',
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

/** A word with spaces is a script, and so not the value of the flag before it. */
export function commandValues({ ContainerSpec }: TaskTemplate): NamedValue[] {
  const { Command = [], Args = [], Healthcheck } = ContainerSpec;
  const words = [Command, Args, Healthcheck?.Test].flatMap((command) => command ?? []);
  return words.flatMap((word, at) => {
    const isOfFlag = /^-\S*$/.test(words[at - 1] ?? '') && !/\s/.test(word);
    return optionValues(isOfFlag ? `${words[at - 1]} ${word}` : word);
  });
}

/** Lists the values that Compose has filled into these texts. */
export const filledValues = (state: State, service: Service, texts: readonly string[]): NamedValue[] =>
  filledValuesIn(state, service, texts).map(({ name, value }) => named(`$${name}`, value));

/** Lists the other values of the settings, where `isWanted` accepts the keys that lead to them. */
export function settingValues(
  task: TaskTemplate,
  isWanted: (path: readonly string[]) => boolean = () => true,
): NamedValue[] {
  const { Env: _variables, ...container } = task.ContainerSpec;
  const { platform: _platform, ...created } =
    parseCreateLabel(container.Labels?.[CREATE_OPTIONS_LABEL]) ?? {};
  const programs = [container.Command?.[0], container.Args?.[0]];
  const values: NamedValue[] = [];
  replaceValues({ ...task, ...created, ContainerSpec: container }, (value, path) => {
    const [first = '', second = first] = path;
    const setting = ['ContainerSpec', 'HostConfig'].includes(first) ? second : first;
    // Errors are about programs and flags, which are names.
    const isName = /^--?[\w-]+$/.test(value) || (programs.includes(value) && !/[\s=]/.test(value));
    if (isWanted(path) && !isName)
      values.push(named(`[${specKeyInWords(setting)}]`, value), ...optionValues(value));
    return value;
  });
  return values;
}
