/** People paste the commands that shoal prints, so no value may enter one unquoted (rule A14). */
import { parseSync, Visitor } from 'rolldown/utils';
import type { Plant, Rule } from '../rule.ts';
import { lineOf, scripts } from '../tree.ts';

/** These stand for the expressions of a template. */
const UNQUOTED = '\u{E000}';
const QUOTED = '\u{E001}';
const COMMAND = '\u{E002}';

const PROGRAMS = `shoal|docker|ssh|tar|rm|nft|${COMMAND}`;
/** A command between backticks. */
const IN_TEXT = new RegExp(`\`((?:${PROGRAMS}) [^\`]*)\``, 'gu');
/** A template that is a whole command. Sentences begin with "shoal" too, but not with these words. */
const WHOLE =
  /^shoal (?:access|backups|compose|deploy|domain|failover|host|logs|recover|restore|rollback|secret|service|stack|start|stop|update|user|volume|why) [^\n]*$/;

function markOf(expression: string): string {
  if (expression.startsWith('shoalCommand(')) return COMMAND;
  return /^shellQuote\(|\.map\(shellQuote\)\.join\(' '\)$/.test(expression) ? QUOTED : UNQUOTED;
}

const isFaulty = (command: string): boolean =>
  command.includes(UNQUOTED) || (command.startsWith('shoal ') && command.includes(QUOTED));

export const commands: Rule = {
  name: 'each printed command is built from quoted words',
  check: (tree) => {
    const files = scripts(tree, 'agent', 'cli', 'protocol');
    const faults: string[] = [];
    for (const [path, text] of files.filter(([, text]) => /shoal[ C]|\\`/.test(text)))
      new Visitor({
        TemplateLiteral({ quasis, expressions, start }) {
          const marks = expressions.map((one) => markOf(text.slice(one.start, one.end)));
          const flat = quasis.map(({ value }, at) => value.cooked + (marks[at] ?? '')).join('');
          const found = [...flat.matchAll(IN_TEXT)].map(([, command = '']) => command);
          if ([...found, WHOLE.exec(flat)?.[0] ?? ''].some(isFaulty))
            faults.push(
              `${path}:${lineOf(text, start)}: build the command with shoalCommand, or another program's with shellQuote`,
            );
        },
      }).visit(parseSync(path, text).program);
    return { faults, seen: files.length };
  },
  plants: [
    plant('a name in a command', 'run \\`shoal volume rm #{a}\\` first'),
    plant('a template that is a command', 'shoal volume rm #{a}'),
    plant('a word after a built command', "run \\`#{shoalCommand('volume', 'backup')} > #{a}\\`"),
    plant("a name in another program's command", 'run \\`rm -r #{a}\\`'),
  ],
};

function plant(what: string, template: string): Plant {
  const text = `export const advice = (a: string) => \`${template.replaceAll('#', '$')}\`;\n`;
  return { what, files: { 'agent/a.ts': text }, fault: /agent\/a\.ts:1: build the command/ };
}
