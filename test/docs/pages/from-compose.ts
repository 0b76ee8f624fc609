/**
 * The section "Commands" of the guide for Compose users, from the differences that the comparison with
 * Compose allows.
 */
import { SUBCOMMANDS } from '../../../cli/commands/compose/index.ts';
import { DIFFERENCES } from '../../long/deploy/habits/differences.ts';
import { code } from '../markdown.ts';

export const FROM_COMPOSE = 'docs/from-compose.md';

export function commandsSection(): string {
  const names = Object.keys(SUBCOMMANDS).map(code);
  const blocks = [
    '## Commands',
    '<!-- `npm run docs` writes this section, by test/docs/pages/from-compose.ts. -->',
    `\`shoal compose\` has ${names.slice(0, -1).join(', ')} and ${names.at(-1)}. The differences are:`,
    DIFFERENCES.map(({ says }) => `* ${says}`).join('\n'),
    "**`down` removes more than containers.** You also lose the stack's history, its stored Compose file, and domains that you added with a command. It asks before it removes such a domain, so scripts need `--yes` then too. If you only want a break, use `stop`.",
  ];
  return `${blocks.join('\n\n')}\n\n`;
}

/** Returns the page with this section replaced. */
export const withCommands = (page: string): string =>
  page.replace(/^## Commands\n.*?(?=^## )/ms, commandsSection);
