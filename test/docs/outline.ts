/** Reads the links, anchors and code blocks of a Markdown file, as GitHub does. */
import { anchorOf } from './markdown.ts';

export interface Outline {
  links: { line: number; target: string }[];
  anchors: Set<string>;
  blocks: { line: number; language: string; text: string }[];
}

const BLOCK = /^( *)(`{3,}|~{3,})([^\n`]*)\n([\s\S]*?)^ *\2 *$/gm;
/** Comments and code spans. A span ends with its paragraph at the latest. */
const NO_LINKS = /<!--[\s\S]*?-->|(`+)(?:[^\n]|\n(?!\n))+?\1/g;
/** `[text](target)`, `[name]: target`, and `href` and `src` of HTML */
const LINK = /\]\(\s*<?([^\s)>]*)|^ {0,3}\[[^\]^]+\]: +<?([^\s>]+)|\b(?:href|src)="([^"]*)"/gm;

const blank = (text: string): string => text.replace(/[^\n]/g, ' ');

/** A repeated heading gets `-1`, `-2` ... */
function anchorsIn(prose: string): Set<string> {
  const anchors = new Set<string>();
  for (const [, heading = ''] of prose.matchAll(/^#{1,6} +(.*?) *$/gm)) {
    const plain = anchorOf(heading);
    let anchor = plain;
    for (let count = 1; anchors.has(anchor); count++) anchor = `${plain}-${count}`;
    anchors.add(anchor);
  }
  for (const [, name = ''] of prose.matchAll(/<a (?:id|name)="([^"]+)"/g)) anchors.add(name);
  return anchors;
}

function outlineOf(text: string): Outline {
  const lineAt = (offset: number): number => text.slice(0, offset).split('\n').length;
  const prose = text.replace(BLOCK, blank);
  return {
    links: [...prose.replace(NO_LINKS, blank).matchAll(LINK)].map((found) => ({
      line: lineAt(found.index),
      target: found[1] ?? found[2] ?? found[3] ?? '',
    })),
    anchors: anchorsIn(prose),
    blocks: [...text.matchAll(BLOCK)].map(({ index, 1: indent = '', 3: language = '', 4: body = '' }) => ({
      line: lineAt(index),
      language: language.trim(),
      text: body.replace(new RegExp(`^${indent}`, 'gm'), ''),
    })),
  };
}

export const outlinesOf = (tree: ReadonlyMap<string, string>): Map<string, Outline> =>
  new Map([...tree].filter(([path]) => path.endsWith('.md')).map(([path, text]) => [path, outlineOf(text)]));
