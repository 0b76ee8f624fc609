/**
 * Each `sh` block can be pasted into zsh, which by default knows no comments at its prompt. A comment behind
 * a command becomes its arguments. On a line of its own it only prints "command not found", unless it has
 * shell syntax: an apostrophe swallows the next lines, and the words after a semicolon run as a command.
 */
import { expect, test } from 'vitest';
import { readTree } from '../style/tree.ts';
import { outlinesOf } from './outline.ts';

const QUOTED = /'[^']*'|"[^"]*"/g;
const SHELL_SYNTAX = /['"`;|&<>()$!\\]/;

function faultOf(line: string): string | undefined {
  if (line.trimStart().startsWith('#')) {
    const syntax = SHELL_SYNTAX.exec(line)?.[0];
    return syntax && `write the comment without ${syntax}`;
  }
  return /\s#/.test(line.replace(QUOTED, 'TEXT')) ? 'put the comment on a line of its own' : undefined;
}

test('no comment in a sh block breaks a paste into zsh', () => {
  const faults: string[] = [];
  for (const [path, { blocks }] of outlinesOf(readTree())) {
    for (const block of blocks.filter(({ language }) => language === 'sh')) {
      for (const [index, line] of block.text.split('\n').entries()) {
        const fault = faultOf(line);
        if (fault) faults.push(`${path}:${block.line + 1 + index}: ${fault}`);
      }
    }
  }
  expect(faults).toEqual([]);
});

test.each([
  ['shoal ps   # all tasks', 'put the comment on a line of its own'],
  ["shoal logs --grep 'a b'  # it's here", 'put the comment on a line of its own'],
  ["# this host's tasks", "write the comment without '"],
  ['  # look first; shoal rm web', 'write the comment without ;'],
  ['# all tasks, also ended ones', undefined],
  ["shoal logs --grep ' #1' https://example.com/#top", undefined],
])('the check of %s', (line, fault) => {
  expect(faultOf(line)).toBe(fault);
});
