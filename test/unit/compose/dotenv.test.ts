// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
/** shoal reads the same values from a `.env` file as Docker Compose. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseDotenv } from '../../../cli/compose/read/dotenv.ts';
import { createReport } from '../../../cli/compose/report.ts';

const CALLER = new Map([['CALLER', 'c']]);

const read = (text: string) => {
  const report = createReport();
  const values = parseDotenv('.env', text, (name) => CALLER.get(name), report);
  const lines = (remarks: typeof report.problems) =>
    remarks.map(({ at, key, message }) => `${at.line}:${at.column} ${key}: ${message}`);
  return {
    values: Object.fromEntries(values),
    problems: lines(report.problems),
    notes: lines(report.notes),
  };
};

describe('a .env file', () => {
  const cases: [string, Record<string, string>][] = [
    ['A=b', { A: 'b' }],
    [' A = b c \n\n# no\n  B=1', { A: 'b c', B: '1' }],
    ['A: b\nexport B=c\nexport\tC: d', { A: 'b', B: 'c', C: 'd' }],
    ['A=\nB=""\nC=\'\'', { A: '', B: '', C: '' }],
    ['A=b\r\nB="c"\r\n', { A: 'b', B: 'c' }],
    ['A="b\r\nc\\r\\n"\r\nB=\'d\r\ne\'\r\n', { A: 'b\nc\r\n', B: 'd\ne' }],
    ['A=#1e90ff\nB=x#y\nC=x # y\nD= # z', { A: '#1e90ff', B: 'x#y', C: 'x', D: '# z' }],
    ['A="x # y" # z\nB=\'x # y\'# z', { A: 'x # y', B: 'x # y' }],
    ['A="first\n  # second\nthird"\nB=1', { A: 'first\n  # second\nthird', B: '1' }],
    ["A='first\nsecond'", { A: 'first\nsecond' }],
    ['A=D:\\new\\table', { A: 'D:\\new\\table' }],
    ['A="D:\\Users\\me"', { A: 'D:\\Users\\me' }],
    ['A="a\\nb\\tc\\\\n\\"q\\""', { A: 'a\nb\tc\\n"q"' }],
    ['A="\\0102\\09"', { A: 'B\\9' }],
    ["A='a\\nb\\'s'", { A: "a\\nb's" }],
    [
      'A=1\nB=$A$CALLER\nC="${A}"\nD=\'$A\'\nE="\\$A"\nF=$$A',
      { A: '1', B: '1c', C: '1', D: '$A', E: '$A', F: '$A' },
    ],
    ['CALLER=file\nA=$CALLER', { CALLER: 'file', A: 'c' }],
    ['A=${NONE:-x y}\nB=${NONE:-{"a":{}}}', { A: 'x y', B: '{"a":{}}' }],
    ['A=p$5w$', { A: 'p$5w$' }],
    ['A="x" B=2', { A: 'x', B: '2' }],
    ['CALLER\nNONE\nexport OTHER\nA=1', { CALLER: 'c', A: '1' }],
    ['A.b-c[0]=1\nÄ=2', { 'A.b-c[0]': '1', Ä: '2' }],
    ['A=1\nA=2', { A: '2' }],
  ];
  it.each(cases)('%j gives %j', (text, values) => {
    expect(read(text)).toEqual({ values, problems: [], notes: [] });
  });

  it('with a variable that is not set gives a note', () => {
    expect(read('A=1\nPW=pa$word')).toMatchObject({
      values: { PW: 'pa' },
      notes: [expect.stringMatching(/^2:1 PW: .* word /)],
    });
  });
});

const RULES = 'expected KEY=VALUE; a KEY cannot contain spaces, and a multi-line value needs quotes';

describe('a mistake in a .env file is reported with its line, and the next lines are read', () => {
  it.each([
    ['A B=1\nC=2', `1:1 : ${RULES}`],
    ['\n  some words\nC=2', `2:3 : ${RULES}`],
    ['A="open\nC=2', '1:1 A: the quote is never closed'],
    ['A=${B\nC=2', "1:1 A: '${B' has a ${ without a closing }"],
    ['A=${B?give it}\nC=2', '1:1 A: the variable B must be set: give it'],
  ])('%j', (text, message) => {
    expect(read(text)).toEqual({ values: { C: '2' }, problems: [message], notes: [] });
  });
});

describe('any text in a .env file', () => {
  const text = fc.string({ unit: 'grapheme' }).map((letters) => letters.replaceAll('\r', ''));

  it('is read unchanged from double quotes if its \\, " and $ are escaped', async () => {
    await fc.assert(
      fc.property(text, text, (first, second) => {
        const quote = (value: string) => `"${value.replace(/[\\"$]/g, '\\$&')}"`;
        expect(read(`A=${quote(first)}\nB=${quote(second)}`).values).toEqual({ A: first, B: second });
      }),
      { seed: 1 },
    );
  });

  it('is read to its end, and each mistake has a line', async () => {
    const signs = fc.constantFrom(
      'A',
      '=',
      ':',
      '\n',
      ' ',
      '#',
      '"',
      "'",
      '\\',
      '$',
      '{',
      '}',
      'export ',
      '0',
    );
    await fc.assert(
      fc.property(fc.array(signs, { maxLength: 30 }), (parts) => {
        expect(read(`${parts.join('')}\nLAST=1`).problems.every((line) => /^\d+:\d+ /.test(line))).toBe(true);
      }),
      { seed: 1, numRuns: 1_000 },
    );
  });
});
