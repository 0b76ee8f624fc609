/**
 * Finds the imports, exports and functions of a TypeScript file, with the bundler's parser: TypeScript 7 has
 * no API.
 */
import { posix } from 'node:path';
import { type ESTree, parseSync, Visitor, type VisitorObject } from 'rolldown/utils';
import { lineOf } from './tree.ts';

export interface Source {
  path: string;
  text: string;
  /** `text` with spaces for comments and the insides of strings, so that a pattern matches only code */
  code: string;
  comments: Span[];
  imports: Import[];
  exports: Export[];
  functions: FunctionSpan[];
}

export interface Import {
  /** specifier as written */
  specifier: string;
  /** path in the project; undefined for packages and parts of Node */
  target: string | undefined;
  line: number;
  /**
   * `type` does not exist at run time, `lazy` is `import()`, and `url` names a script for a thread or a
   * process
   */
  kind: 'static' | 'type' | 'lazy' | 'url';
  /** imported names; '*' means all */
  names: string[];
}

export interface Export {
  name: string;
  line: number;
}

export interface FunctionSpan {
  line: number;
  lines: number;
  /** false for an arrow function whose body is an expression */
  hasBlock: boolean;
  /** true for the function of a `describe` or a `suite` */
  isListOfTests: boolean;
}

type Span = [start: number, end: number];

const known = new Map<string, Source>();

export function sourceOf(path: string, text: string): Source {
  const before = known.get(path);
  if (before?.text === text) return before;
  const { program, comments, errors } = parseSync(path, text);
  if (errors[0]) throw new Error(`${path}: ${errors[0].message}`);
  const spans = comments.map(({ start, end }): Span => [start, end]);
  const source: Source = { path, text, code: '', comments: spans, imports: [], exports: [], functions: [] };
  const prose = [...spans];
  new Visitor({ ...findImports(source), ...findFunctions(source), ...findStrings(prose) }).visit(program);
  source.exports = program.body.flatMap((node) =>
    exportedBy(node).map((name) => ({ name, line: lineOf(text, node.start) })),
  );
  source.code = blank(text, prose);
  known.set(path, source);
  return source;
}

function findImports({ path, text, imports }: Source): VisitorObject {
  const add = (node: ESTree.Node, from: ESTree.Node | null, kind: Import['kind'], names: string[]): void => {
    const specifier = stringOf(from);
    if (specifier === undefined) return;
    const isFile = specifier.startsWith('.') || kind === 'url';
    const target = isFile ? posix.join(posix.dirname(path), specifier) : undefined;
    imports.push({ specifier, target, line: lineOf(text, node.start), kind, names });
  };
  const kindOf = (written?: string): Import['kind'] => (written === 'type' ? 'type' : 'static');
  return {
    ImportDeclaration: (node) =>
      add(node, node.source, kindOf(node.importKind), node.specifiers.map(imported)),
    ExportNamedDeclaration: (node) => {
      const names = node.specifiers.map(({ local }) => nameOf(local));
      add(node, node.source, kindOf(node.exportKind), names);
    },
    ExportAllDeclaration: (node) => add(node, node.source, kindOf(node.exportKind), ['*']),
    ImportExpression: (node) => add(node, node.source, 'lazy', ['*']),
    TSImportType: (node) => add(node, node.source, 'type', ['*']),
    NewExpression: (node) => {
      const [file = null] = node.arguments;
      const isUrl = node.callee.type === 'Identifier' && node.callee.name === 'URL';
      if (isUrl && /\.tsx?$/.test(stringOf(file) ?? '')) add(node, file, 'url', []);
    },
  };
}

function stringOf(node: ESTree.Node | null): string | undefined {
  if (node?.type === 'TemplateLiteral' && node.quasis.length === 1) return node.quasis[0]?.value.raw;
  return node?.type === 'Literal' && typeof node.value === 'string' ? node.value : undefined;
}

const nameOf = (node: ESTree.ModuleExportName): string => (node.type === 'Literal' ? node.value : node.name);

function imported(node: ESTree.ImportDeclarationSpecifier): string {
  if (node.type === 'ImportSpecifier') return nameOf(node.imported);
  return node.type === 'ImportDefaultSpecifier' ? 'default' : '*';
}

/** Names that a statement exports, without those that it passes on from another file. */
function exportedBy(node: ESTree.Node): string[] {
  if (node.type !== 'ExportNamedDeclaration' || node.source) return [];
  const { declaration, specifiers } = node;
  if (!declaration) return specifiers.map(({ exported }) => nameOf(exported));
  const declared = declaration.type === 'VariableDeclaration' ? declaration.declarations : [declaration];
  return declared.flatMap(({ id }) => (id?.type === 'Identifier' ? [id.name] : []));
}

function findFunctions({ text, functions }: Source): VisitorObject {
  const lists = new Set<ESTree.Node>();
  const findLists = ({ body }: ESTree.Program | ESTree.BlockStatement): void => {
    for (const node of body) {
      if (node.type !== 'ExpressionStatement' || node.expression.type !== 'CallExpression') continue;
      if (/^(?:describe|suite)\b/.test(text.slice(node.start, node.end)))
        for (const argument of node.expression.arguments) lists.add(argument);
    }
  };
  const add = (node: ESTree.Function | ESTree.ArrowFunctionExpression): void => {
    const line = lineOf(text, node.start);
    const lines = lineOf(text, node.end) - line + 1;
    functions.push({ line, lines, hasBlock: !node.expression, isListOfTests: lists.has(node) });
  };
  return {
    Program: findLists,
    BlockStatement: findLists,
    FunctionDeclaration: add,
    FunctionExpression: add,
    ArrowFunctionExpression: add,
  };
}

/** Collects the insides of strings, regular expressions and templates. Their quotes stay code. */
const findStrings = (spans: Span[]): VisitorObject => ({
  Literal: (node) => {
    if (typeof node.value === 'string' || 'regex' in node) spans.push([node.start + 1, node.end - 1]);
  },
  TemplateElement: ({ start, end, tail }) => void spans.push([start + 1, end - (tail ? 1 : 2)]),
});

function blank(text: string, spans: Span[]): string {
  let code = '';
  for (const [start, end] of spans.toSorted(([a], [b]) => a - b))
    code += text.slice(code.length, start) + text.slice(start, end).replace(/[^\n]/g, ' ');
  return code + text.slice(code.length);
}
