/**
 * Reads routes and types from the text of protocol/base/contract/, since types do not exist at run time. The
 * patterns rely on the formatter's layout; a test compares the routes with those that the agent serves.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../style/tree.ts';

export interface Route {
  /** `GET /hosts/:host` */
  name: string;
  /** the route's comment; empty without one */
  about: string;
  /** TypeScript of `query`, `body` and `out`, each in one line */
  parts: Record<string, string>;
}

const FILES = ['protocol/base/contract/*.ts', 'protocol/base/{effect,identity,load}.ts'];
const COMMENT = String.raw`/\*\*(?:(?!\*/)[^])*\*/`;
const DECLARATION = new RegExp(
  String.raw`^(${COMMENT}\n)?(?:export )?(interface (\w+)[^]*?^\}|type (\w+)[^]*?;$)`,
  'gm',
);
const ROUTE = new RegExp(
  String.raw`^  (?:(${COMMENT})\n  )?'([A-Z]+ /[^']*)': \{(.*(?=\};$)|[^]*?^  )\};`,
  'gm',
);

const DECLARATIONS = new Map<string, string>();
for (const path of globSync(FILES, { cwd: ROOT }).sort()) {
  const source = readFileSync(join(ROOT, path), 'utf8');
  for (const [, comment = '', text = '', ofInterface, ofAlias] of source.matchAll(DECLARATION)) {
    const name = ofInterface ?? ofAlias ?? '';
    if (DECLARATIONS.has(name))
      throw new Error(`the API has two types called ${name}: rename the one in ${path}`);
    DECLARATIONS.set(name, `${comment}${text}`);
  }
}

/** The source of a type, with its comments. */
export function declarationOf(name: string): string {
  const text = DECLARATIONS.get(name);
  if (text === undefined) throw new Error(`there is no type ${name} in ${FILES.join(' or ')}`);
  return text;
}

/** Names of the contract's types that a piece of TypeScript uses. */
export function typesIn(text: string): string[] {
  const bare = text.replace(new RegExp(COMMENT, 'g'), '');
  return [...new Set(bare.match(/\b[A-Z]\w+\b(?!\??:)/g))].filter((name) => DECLARATIONS.has(name));
}

/** Splits `query: { a: b; c: d }; out: E` at the semicolons outside of braces. */
function partsOf(members: string): Record<string, string> {
  const line = members.replace(/\s+/g, ' ').replaceAll('; }', ' }');
  const parts = [''];
  let depth = 0;
  for (const character of line) {
    depth += Number(character === '{') - Number(character === '}');
    if (character === ';' && depth === 0) parts.push('');
    else parts[parts.length - 1] += character;
  }
  const found = parts.map((part) => /^ ?(\w+): (.*?) ?$/.exec(part)).filter((match) => match !== null);
  return Object.fromEntries(found.map(([, name, type]) => [name, type]));
}

/** The routes of an interface, followed by those of the interfaces that it extends. */
export function routesOf(name = 'ApiRoutes'): Route[] {
  const text = declarationOf(name);
  const own = [...text.matchAll(ROUTE)].map(([, comment = '', route = '', members = '']) => ({
    name: route,
    about: comment
      .replace(/^\/\*\*|\*\/$/g, '')
      .replace(/\s*\n\s*\*?\s*/g, ' ')
      .trim(),
    parts: partsOf(members),
  }));
  const bases = /^interface \w+\s+extends ([^{]+) \{/m.exec(text)?.[1]?.split(/,\s+/) ?? [];
  return [...own, ...bases.flatMap((base) => routesOf(base))];
}

/** The headings in the table of routes, each with the names of the routes below it. */
export function routeGroups(): Map<string, string[]> {
  const [, ...groups] = readFileSync(join(ROOT, 'protocol/base/contract/routes.ts'), 'utf8').split(
    '\n  // # ',
  );
  return new Map(groups.map((text) => [text.split('\n')[0]!, text.match(/(?<=^ {2}')[^']+/gm) ?? []]));
}
