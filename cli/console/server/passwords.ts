/** Hides values that look like passwords before they reach a browser, by the rule of `--show-values`. */
import { looksSecret, REDACTED_TEXT } from '../../../protocol/base/formats/passwords.ts';
import { IMAGE_LABEL } from '../../../protocol/base/formats/spec.ts';

/** Keys of answers below which users' own settings lie. */
const SETTINGS = new Set(['spec', 'labels']);
/** These settings only name things, though `SecretName` or a digest look like passwords. */
const NAMES = new Set(['Image', IMAGE_LABEL, 'Secrets', 'Configs']);

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

const mapped = (value: object, map: (key: string, inner: unknown) => unknown): unknown =>
  Array.isArray(value)
    ? value.map((inner) => map('', inner))
    : Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, map(key, inner)]));

export function withoutPasswords<T>(answer: T): T {
  if (!isObject(answer)) return answer;
  return mapped(answer, (key, inner) =>
    SETTINGS.has(key) ? setting('', inner) : withoutPasswords(inner),
  ) as T;
}

function setting(path: string, value: unknown): unknown {
  if (typeof value === 'string') return looksSecret(path, value) ? REDACTED_TEXT : value;
  if (!isObject(value)) return value;
  // The words of a command are judged together: in `--requirepass x` the password is a word of its own.
  if (Array.isArray(value) && value.length > 0 && value.every((word) => typeof word === 'string'))
    return looksSecret(path, JSON.stringify(value)) ? [REDACTED_TEXT] : value;
  return mapped(value, (key, inner) => {
    if (NAMES.has(key) && (key === IMAGE_LABEL || path.endsWith('ContainerSpec'))) return inner;
    return key === 'Env' && Array.isArray(inner) ? inner.map(variable) : setting(`${path} ${key}`, inner);
  });
}

function variable(text: string): string {
  const [name = '', ...value] = text.split('=');
  return value.length > 0 && looksSecret(name, value.join('=')) ? `${name}=${REDACTED_TEXT}` : text;
}

/** The keys of a compose file that only name things. */
const NAMES_IN_FILE = ['image', 'secrets', 'configs', 'depends_on', 'networks'];

/**
 * Hides the passwords in a compose file. Names of services and volumes do not count, or all of `keycloak`
 * would be hidden.
 */
export async function fileWithoutPasswords(text: string): Promise<string> {
  const { parse, stringify } = await import('yaml');
  const file = parse(text, { schema: 'failsafe' });
  const hide = (keys: unknown): unknown =>
    isObject(keys)
      ? mapped(keys, (key, inner) => (NAMES_IN_FILE.includes(key) ? inner : setting(key, inner)))
      : keys;
  for (const part of ['services', 'volumes', 'networks', 'x-shoal'])
    if (isObject(file[part])) file[part] = mapped(file[part], (_, keys) => hide(keys));
  return stringify(file, { schema: 'failsafe', lineWidth: 0 });
}
