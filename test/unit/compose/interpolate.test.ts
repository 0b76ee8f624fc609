// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
/** shoal fills in variables and their defaults as Docker Compose does. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { interpolate } from '../../../cli/compose/read/interpolate.ts';

const VALUES = new Map([
  ['SET', '{"jobs":2}'],
  ['EMPTY', ''],
]);
const fill = (text: string): string => interpolate(text, (name) => VALUES.get(name)).text;

describe('the default of a variable may have braces', () => {
  it.each([
    ['${SET:-{"jobs":1}}', '{"jobs":2}'],
    ['${NONE:-{"jobs":1}}', '{"jobs":1}'],
    ['${EMPTY:-{}}', '{}'],
    ['${NONE:-{}}${NONE-{}}', '{}{}'],
    ['a ${NONE:-b {c} d} e', 'a b {c} d e'],
    ['${NONE:-{"a":{"b":[{}]}}}', '{"a":{"b":[{}]}}'],
    ['${NONE:-${OTHER:-{"a":1}}}', '{"a":1}'],
    ['${NONE:-{"a":${SET}}}', '{"a":{"jobs":2}}'],
    ['{"a":${NONE:-{"b":1}},"c":"${EMPTY}"}', '{"a":{"b":1},"c":""}'],
    ['${SET:+{"on":1}}', '{"on":1}'],
    ['${NONE:+{"on":1}}', ''],
    ['${SET:?{no}}', '{"jobs":2}'],
    ['${NONE:-}}', '}'],
    ['${NONE:-{a}', '{a'],
    ['${SET}}', '{"jobs":2}}'],
  ])('%s -> %s', (text, filled) => expect(fill(text)).toBe(filled));
});

describe('a $ in a compose file', () => {
  it.each(['costs $5', '$(date)', 'at the end $', '$/', '$ÄB'])('stays if no name follows: %s', (text) =>
    expect(fill(text)).toBe(text),
  );
  it.each(['${}', '${5}', '${ SET }', '${SET!x}', '${SET', '${NONE:-${SET'])('is refused in %s', (text) =>
    expect(() => fill(text)).toThrow(/\$\{/),
  );
  it('that is refused is shown without the text around it', () => {
    expect(() => fill(`first\n${'x'.repeat(99)} \${5} last\nend`)).toThrow(
      /^'\$\{5\}' is not a valid variable/,
    );
  });
});

describe('any text in a compose file', () => {
  it('is read unchanged if each $ is doubled', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (text) => {
        expect(fill(text.replaceAll('$', '$$$$'))).toBe(text);
      }),
      { seed: 1 },
    );
  });

  it('can be the default of a variable if it is JSON', async () => {
    const name = fc.stringMatching(/^[^${}"\\]*$/);
    const json = fc.letrec((tie) => ({
      value: fc.oneof({ maxDepth: 4 }, name, fc.integer(), fc.array(tie('value')), tie('object')),
      object: fc.dictionary(name, tie('value')),
    }));
    await fc.assert(
      fc.property(json.object, (object) => {
        const text = JSON.stringify(object);
        expect(fill(`\${NONE:-${text}}`)).toBe(text);
        expect(fill(`\${SET:-${text}}`)).toBe('{"jobs":2}');
      }),
      { seed: 1 },
    );
  });
});
