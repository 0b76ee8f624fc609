import type { Rule } from '../rule.ts';
import { type Source, sourceOf } from '../source.ts';
import { lineOf, scripts } from '../tree.ts';

const HOME = 'protocol/base/words/older.ts';

/** These read the output or the files of other programs, such as Docker, restic and ssh. */
const FOREIGN: string[] = [
  'agent/base/system/',
  'agent/data/backups/failure.ts',
  'agent/data/backups/restic.ts',
  'agent/data/tar/unpack.ts',
  'agent/drivers/engine/docker/',
  'agent/drivers/mesh/dial-address.ts',
  'agent/drivers/network/',
  'agent/drivers/notify/mail.ts',
  'agent/features/domains/zones/rfc2136.ts',
  'agent/loop/store.ts',
  'agent/startup/settings.ts',
  'cli/actions/build/local.ts',
  'cli/actions/deploy/client-proxies.ts',
  'cli/commands/arguments/usage.ts',
  'cli/compose/read/tree.ts',
  'cli/connection/ssh/explain.ts',
  'cli/connection/ssh/sharing.ts',
  'cli/setup/provision/needs.ts',
  'cli/setup/provision/shell.ts',
  'cli/setup/resolver/resolv-conf.ts',
  'protocol/base/words/docker-chains.ts',
  'protocol/base/words/moves.ts',
  'protocol/model/services/options/privileges.ts',
  'protocol/reconcile/containers/observe.ts',
];

/** These get only a line from shoal itself, over a channel that carries no kind. Do not add to this list. */
const TEXT_ONLY: string[] = [
  'agent/data/tar/former.ts',
  'agent/features/joining/meet.ts',
  'cli/actions/copy/volume.ts',
  'cli/console/page/screens/shell/session.ts',
  'cli/setup/provision/install.ts',
  'protocol/views/queries/services.ts',
];

/** These only shorten or complete a line before it is printed, or leave out a repeated one. */
const WORDING = [
  'agent/drivers/mesh/dialler.ts',
  'agent/serve/docker-api/fleet/ask.ts',
  'cli/follow/wait/wait-display.ts',
  'cli/setup/provision/flags.ts',
  'protocol/base/reasons/words.ts',
  'protocol/control/down/plan.ts',
  'protocol/model/volumes/advice.ts',
];

const SEARCH = String.raw`\.(?:includes|startsWith|endsWith|indexOf|match)\(`;
const SENTENCE = String.raw`\b(?:message|why|reason|note|progress|output|(?:errorText|messageOf|firstLineOf)\(\w+\))`;
/** A search in a value that is named like a sentence. */
const IN_SENTENCE = new RegExp(
  String.raw`${SENTENCE}\??${SEARCH}|\.(?:test|exec)\([\w.?]*${SENTENCE}[) ]`,
  'g',
);
/** A string that is searched for, or a regular expression. Their insides are blank in `code`. */
const PATTERN = new RegExp(
  String.raw`(?:${SEARCH}|\.split\()(['"\x60]).*?\1|(?<=[=(,!&|?:>[]\s*|return )/ +[/a-z]`,
  'g',
);
const TWO_WORDS = /[a-z]{2} (?:\(\?:)?[a-z]{2}/;

export const sentences: Rule = {
  name: `only ${HOME} decides by shoal's own sentences`,
  check: (tree) => {
    const exempt = [HOME, ...FOREIGN, ...TEXT_ONLY, ...WORDING];
    const files = scripts(tree, 'agent', 'cli', 'protocol').filter(
      ([path]) => !exempt.some((start) => path.startsWith(start)),
    );
    return { faults: files.flatMap(([path, text]) => faultsIn(sourceOf(path, text))), seen: files.length };
  },
  plants: [
    ['a search for words', "line.endsWith('is stopped')"],
    ['a regular expression with words', '/has failed$/'],
    ['a search in a message', 'error.message.includes(STOPPED)'],
    ['a test of a reason', 'STOPPED.test(back.why)'],
  ].map(([what = '', code]) => ({
    what,
    files: { 'agent/a.ts': `// why.includes('a comment')\nconst a = ${code};\n` },
    fault: /agent\/a\.ts:2: decide by a kind/,
  })),
};

function faultsIn({ path, text, code }: Source): string[] {
  const withWords = [...code.matchAll(PATTERN)].filter(({ 0: found, index }) =>
    TWO_WORDS.test(text.slice(index, index + found.length)),
  );
  return [...withWords, ...code.matchAll(IN_SENTENCE)].map(
    ({ index }) =>
      `${path}:${lineOf(text, index)}: decide by a kind, and read the words of older releases in ${HOME}`,
  );
}
