/** Reads the labels `shoal.access` and `shoal.proxy-options`. */
import type { ServiceSpec } from '../contract/spec.ts';
import { didYouMean } from '../text/nearest.ts';
import { STORED_FILE_NAME_PATTERN } from './files.ts';
import { DOMAIN_ACCESS_LABEL, EFFECTIVE_ACCESS_LABEL } from './labels.ts';

/** The value of `shoal.access` that removes an access rule. */
export const PUBLIC_ACCESS = 'public';

export interface AccessRule {
  rule: string;
  /** the paths that stay open; `/hooks/*` stands for all below `/hooks/` */
  except: string[];
  /** the paths that need the rule, with all below them; absent: all paths */
  only?: string[];
}

/** One part of an open path. It has no `..`, `;`, `%` or `\`, which applications read in different ways. */
export const OPEN_PATH_SEGMENT = String.raw`/\.?[\w~@+=-]+(?:\.[\w~@+=-]+)*`;
const OPEN_PATH = new RegExp(String.raw`^(?=.{1,200}$)(?:/|(?:${OPEN_PATH_SEGMENT})+(?:/\*?)?)$`);

const wordsOf = (text: string): string[] => text.split(/[\s,]+/).filter((word) => word !== '');

export function readAccessRule(text: string): AccessRule | { why: string } {
  const [rule = '', ...rest] = wordsOf(text);
  const isScoped = rule !== PUBLIC_ACCESS && (rest[0] === 'only' || rest[0] === 'except');
  if (!STORED_FILE_NAME_PATTERN.test(rule) || (rest.length > 0 && !isScoped))
    return {
      why: `write the name of a rule, as in 'staff', 'staff, only /admin' or 'staff, except /api/health', or '${PUBLIC_ACCESS}'`,
    };
  const exceptAt = rest.includes('except') ? rest.indexOf('except') : rest.length;
  const only = rest.slice(0, exceptAt).filter((word) => word !== 'only');
  const except = rest.slice(exceptAt).filter((word) => word !== 'except');
  if (except.includes('only')) return { why: "write 'only' and its paths before 'except'" };
  const wrong = [...only, ...except].find((path) => !OPEN_PATH.test(path));
  if (wrong !== undefined)
    return {
      why: `'${wrong.slice(0, 100)}': write a path such as /api/health or /hooks/*, of letters, digits and . _ ~ @ + = -`,
    };
  if (exceptAt === 0) return { rule, except };
  if (only.length === 0 || only.includes('/'))
    return { why: "write a path such as /admin after 'only', or omit 'only' to protect all paths" };
  return { rule, except, only: only.map((path) => path.replace(/\/\*?$/, '')) };
}

export function formatAccessRule({ rule, only = [], except }: AccessRule): string {
  return [[rule, ...only].join(', only '), ...except].join(', except ');
}

/**
 * Matches the decoded paths that `only` covers, if letter case is ignored. Some applications take `İ` and `ı`
 * for `i`.
 */
export function ruleScopePattern(only: readonly string[]): string {
  const starts = only.map((path) => path.replace(/[.+]/g, '\\$&').replace(/i/gi, '[iİı]'));
  return `^(?:${starts.join('|')})(?:[^\\w-]|$)`;
}

export const isInRuleScope = ({ only }: AccessRule, path: string): boolean =>
  !only || new RegExp(ruleScopePattern(only), 'i').test(path);

export const serviceOrTaskLabel = ({ Labels, TaskTemplate }: ServiceSpec, key: string): string | undefined =>
  Labels?.[key] ?? TaskTemplate.ContainerSpec.Labels?.[key];

export const ruleUnlessPublic = (text: string | undefined): string | undefined =>
  wordsOf(text ?? '').join() === PUBLIC_ACCESS ? undefined : text;

/**
 * Release 0.5 has stored this prefix before the rule of a service while the mesh had a host of 0.4
 * (rule E23).
 */
const CLOSED_MARK = '(domain)';

export function storedAccessRule(spec: ServiceSpec | undefined): string | undefined {
  const text = spec?.Labels?.[EFFECTIVE_ACCESS_LABEL];
  return text?.startsWith(CLOSED_MARK) ? text.slice(CLOSED_MARK.length) || undefined : text;
}

/**
 * Releases before 0.4 have stored `shoal.access` like any other label, so that label counts if no rule is
 * stored.
 */
export const accessRuleText = (spec: ServiceSpec): string | undefined =>
  storedAccessRule(spec) ?? ruleUnlessPublic(serviceOrTaskLabel(spec, DOMAIN_ACCESS_LABEL));

/** Reads an access rule. An unreadable text gives the rule `?`, which does not exist. */
export function accessRuleFromText(text: string | undefined): AccessRule | undefined {
  const accessRule = text === undefined ? undefined : readAccessRule(text);
  return accessRule && 'why' in accessRule ? { rule: '?', except: [] } : accessRule;
}

export const accessRuleOf = (spec: ServiceSpec): AccessRule | undefined =>
  accessRuleFromText(accessRuleText(spec));

export const PROXY_OPTIONS = ['sticky', 'strip-path', 'https-task', 'compress'] as const;
export type ProxyOption = (typeof PROXY_OPTIONS)[number];

/**
 * Reads `shoal.proxy-options`. `route` is a name and path in lower case, or undefined for all routes of the
 * service.
 */
export const readProxyOptions = (text = ''): { option: string; route: string | undefined }[] =>
  wordsOf(text.toLowerCase()).map((word) => {
    const [option = '', route] = word.split(/=(.*)/);
    return { option, route };
  });

export function proxyOptionsFault(text: string | undefined): string | null {
  const wrong = readProxyOptions(text).find(
    ({ option }) => !PROXY_OPTIONS.some((one) => one === option),
  )?.option;
  if (wrong === undefined) return null;
  return `'${wrong.slice(0, 100)}' is not one of ${PROXY_OPTIONS.join(', ')}${didYouMean(wrong, PROXY_OPTIONS)}`;
}

export const domainAccessLabelOf = (spec: ServiceSpec | undefined): string | undefined =>
  spec && serviceOrTaskLabel(spec, DOMAIN_ACCESS_LABEL);

/** Lists the keys of a service's labels and of its containers' labels. */
export const allLabelKeys = ({ Labels, TaskTemplate }: ServiceSpec): string[] =>
  Object.keys({ ...Labels, ...TaskTemplate.ContainerSpec.Labels });
