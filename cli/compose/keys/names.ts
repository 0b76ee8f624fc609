import type { ServiceDraft } from '../draft.ts';
import { refuseTemplate } from '../read/template.ts';
import type { Value } from '../read/tree.ts';
import { readOptional, readText, type Scope } from '../read/values.ts';
import { honoured } from './key.ts';

export const readContainerName = honoured<ServiceDraft>((value, draft, scope) => {
  const name = readOptional(value, scope, "a name of letters, digits, '_', '.' and '-'", (text) =>
    /^[a-zA-Z0-9][a-zA-Z0-9_.-]*$/.test(text) ? text : undefined,
  );
  if (name !== undefined) draft.containerName = { name, at: value.at };
});

export const readHostname = (value: Value, scope: Scope): string | undefined => {
  const text = readText(value, scope);
  refuseTemplate(text ?? null, value, scope);
  return text;
};
