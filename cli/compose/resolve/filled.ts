/** Finds the values of variables in what a deploy sends, so that the hosts can hide them (rule C95). */

import type { FileInput } from '../../../protocol/base/contract/files.ts';
import type { FilledPlace } from '../../../protocol/base/contract/partial-deploy.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import {
  type FilledValue,
  MIN_HIDDEN_CHARACTERS,
  textHashOf,
  textsOfSettings,
} from '../../../protocol/base/formats/filled.ts';
import { isLabelOfShoal } from '../../../protocol/base/formats/values.ts';
import { splitWords } from '../read/words.ts';

/**
 * Lists the texts that reach the containers, with the commands of backups and drills. Secrets are left out,
 * since a hash would let any host guess them (rule S1).
 */
function textsOf({ TaskTemplate, Labels = {} }: ServiceSpec, files: readonly FileInput[]): string[] {
  const own = Object.fromEntries(Object.entries(Labels).filter(([name]) => isLabelOfShoal(name)));
  const used = [TaskTemplate.ContainerSpec['Configs']].flat().map((use) => Object(use).ConfigName);
  const configs = files.flatMap(({ kind, name, content }) =>
    kind === 'config' && content && used.includes(name) ? Buffer.from(content, 'base64').toString() : [],
  );
  return [...textsOfSettings(TaskTemplate), ...textsOfSettings({ Labels: own }), ...configs];
}

const find = (texts: readonly string[], { name, value }: FilledValue): FilledPlace[] =>
  (value.length < MIN_HIDDEN_CHARACTERS ? [] : texts).flatMap((whole) => {
    const from = whole.indexOf(value);
    return from < 0 ? [] : { name, textHash: textHashOf(whole), from, to: from + value.length };
  });

export function findFilledPlaces(
  spec: ServiceSpec,
  files: readonly FileInput[],
  values: readonly FilledValue[],
): FilledPlace[] {
  if (values.length === 0) return [];
  const texts = textsOf(spec, files);
  const { Env = [], Command, Args } = spec.TaskTemplate.ContainerSpec;
  const outsideEnv = texts.filter((text) => !Env.includes(text));
  const words = [Command, Args].flatMap((command) => command ?? []);
  const places = values.flatMap(({ name, value }) => {
    // The hosts hide a container's own variables anyway, except in the error of a start.
    const isVariable = Env.some((variable) => variable.slice(variable.indexOf('=') + 1) === value);
    // A command in one line was split after its variables were filled in.
    const pieces = tryOr([], () => splitWords(value)).filter((piece) => piece !== value);
    const isSplit = !words.some((word) => word.includes(value));
    return [
      ...find(isVariable ? outsideEnv : texts, { name, value }),
      ...(isSplit ? pieces.flatMap((piece) => find(words, { name, value: piece })) : []),
    ];
  });
  return [...new Map(places.map((place) => [JSON.stringify(place), place])).values()];
}
