/**
 * Docker's templates for services, such as `{{.Task.Slot}}`. They stand for facts about a task and its host.
 * Other text in braces stays as it is, since programs have templates of their own.
 */

/** Names and ids of a task, its host and its service. */
export interface TemplateContext {
  node: { hostname: string; id: string; os: string; arch: string };
  task: { slot: string; name: string; id: string };
  service: { name: string; id: string; labels: Record<string, string> };
}

const FORMS: Record<string, (facts: TemplateContext) => string> = {
  '.Node.Hostname': ({ node }) => node.hostname,
  '.Node.ID': ({ node }) => node.id,
  '.Node.Platform.OS': ({ node }) => node.os,
  '.Node.Platform.Architecture': ({ node }) => node.arch,
  '.Task.Slot': ({ task }) => task.slot,
  '.Task.Name': ({ task }) => task.name,
  '.Task.ID': ({ task }) => task.id,
  '.Service.Name': ({ service }) => service.name,
  '.Service.ID': ({ service }) => service.id,
  // Docker prints maps in this way.
  '.Service.Labels': ({ service }) =>
    `map[${Object.entries(service.labels)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, value]) => `${key}:${value}`)
      .join(' ')}]`,
};

const LABEL = /^index\s+\.Service\.Labels\s+(?:"([^"]*)"|`([^`]*)`)$/;
const TEMPLATE = /\{\{-?\s*([^{}]*?)\s*-?\}\}/g;
const IS_OURS = /\.(Service|Node|Task)\b/;

/** Undefined for an expression that Docker would compute and shoal cannot. */
function readForm(expression: string): ((facts: TemplateContext) => string) | undefined {
  const label = LABEL.exec(expression);
  if (label) return ({ service }) => service.labels[label[1] ?? label[2] ?? ''] ?? '';
  return Object.hasOwn(FORMS, expression) ? FORMS[expression] : undefined;
}

const templatesIn = (text: string): string[] =>
  [...text.matchAll(TEMPLATE)].flatMap(([, expression = '']) => (IS_OURS.test(expression) ? expression : []));

export const hasTemplate = (text: string): boolean => text.includes('{{') && templatesIn(text).length > 0;

/** Returns one line about an unknown template; undefined if all templates can be filled in. */
export function templateFault(text: string): string | undefined {
  const wrong = templatesIn(text).find((expression) => readForm(expression) === undefined);
  if (wrong === undefined) return undefined;
  const known = [...Object.keys(FORMS), 'index .Service.Labels "NAME"'].map((form) => `{{${form}}}`);
  return `{{${wrong}}} is not a known template; write one of ${known.join(', ')}`;
}

export const fillTemplates = (text: string, facts: TemplateContext): string =>
  text.includes('{{')
    ? text.replace(TEMPLATE, (whole, expression: string) => readForm(expression)?.(facts) ?? whole)
    : text;

const SLOT = /\{\{-?\s*\.Task\.Slot\s*-?\}\}/g;

/** Fills the number of the replica into the name of a volume or bind mount. */
export const fillSlotTemplate = (text: string, slot: string): string => text.replace(SLOT, slot);

/** Names of volumes must not change while the task lives, or the task would lose its data. */
export const mountTemplateFault = (source: string): string | undefined =>
  hasTemplate(fillSlotTemplate(source, '1'))
    ? 'the name of a volume or bind mount can have {{.Task.Slot}} and no other template: the task would lose its data whenever the name changed'
    : undefined;
