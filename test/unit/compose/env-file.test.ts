// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
/** `env_file` gives a service the variables of files, in every form that the Compose specification has. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseRaw } from '../../../cli/compose/read/dotenv.ts';
import { createReport } from '../../../cli/compose/report.ts';
import { fileNote } from '../mesh/findings.ts';
import { load, mistakes, type Options, withKeys } from './load-text.ts';

const beside = {
  'app.env': "A=app\nB='app $A' # note\nexport C=$CALLER\nCALLER\nNONE\n",
  'more.env': '\uFEFFA=more\r\nD="$A $OWN"\r\n',
  'raw.env': '# note\n A="raw" # $A\nCALLER\nNONE\nE=\n',
  '.env': 'NAME=app\nDOT=dot\n',
};
const env = { CALLER: 'c', HOME: '/nowhere' };

const envOf = (texts: string | string[], options: Options = {}): string[] | undefined =>
  load(texts, { beside, env, ...options }).services[0]!.TaskTemplate.ContainerSpec.Env;

const APP = ['A=app', 'B=app $A', 'C=c', 'CALLER=c'];
const RAW = ['A="raw" # $A', 'CALLER=c', 'E='];

describe('the variables of files', () => {
  it.each<[keys: string[], env: string[] | undefined]>([
    [['env_file: app.env'], APP],
    [['env_file: ./${NAME}.env'], APP],
    [['env_file: [app.env]'], APP],
    [['env_file:', '  - path: app.env'], APP],
    [['env_file: .env'], ['DOT=dot', 'NAME=app']],
    [['env_file: [app.env, more.env]'], ['A=more', ...APP.slice(1), 'D=more ']],
    [['env_file: [more.env, {path: app.env, required: true}]'], [...APP, 'D=more ']],
    [
      ['env_file: [more.env]', 'environment: {A: own, OWN: x}'],
      ['A=own', 'D=own x', 'OWN=x'],
    ],
    [
      ['env_file: [more.env]', 'environment: [A]'],
      ['A', 'D=more '],
    ],
    [['env_file: [{path: raw.env, format: raw}]'], RAW],
    [['env_file: [{path: none.env, required: false}]'], undefined],
    [['env_file: []'], undefined],
  ])('with %j', (keys, wanted) => {
    expect(envOf(withKeys(...keys))).toEqual(wanted);
  });

  it('come from the files of all compose files, and `environment` of each of them wins', () => {
    const base = withKeys('env_file: app.env', 'environment: {B: own}');
    const over = 'services: {web: {env_file: [more.env], environment: {C: own}}}';
    expect(envOf([base, over])).toEqual(['A=more', 'B=own', 'C=own', 'CALLER=c', 'D=more ']);
  });

  it.each(['app.env', '{path: raw.env, format: raw}'])('get a note for an unset name alone in %s', (file) => {
    const notesOf = (...keys: string[]) =>
      load(withKeys(`env_file: [${file}]`, ...keys), { beside, env }).notes;
    expect(notesOf()).toEqual([fileNote('unset-variable', 'NONE')]);
    expect(notesOf('environment: {NONE: own}')).toEqual([]);
  });

  it('can have a byte order mark and the line ends of Windows', () => {
    const beside = { 'win.env': '\uFEFFA=ö\r\nB="b"\r\n' };
    expect(envOf(withKeys('env_file: win.env'), { beside })).toEqual(['A=ö', 'B=b']);
  });
});

describe('a mistake gives one line with its place', () => {
  const required = 'create the file, or list it as - {path: ./no.env, required: false}';
  it.each<[keys: string, wrong: string]>([
    ['./no.env', `a.yaml:4:15: services.web.env_file: no.env: there is no such file; ${required}`],
    ['[app.env, ./no.env]', `a.yaml:4:25: services.web.env_file: no.env: there is no such file; ${required}`],
    [
      'bad.env',
      'bad.env:2:1: expected KEY=VALUE; a KEY cannot contain spaces, and a multi-line value needs quotes',
    ],
    ['open.env', 'open.env:1:1: A: the quote is never closed'],
    ['win.env', 'win.env:1:1: not UTF-8; save it as UTF-8'],
    ['latin.env', 'latin.env:2:5: not UTF-8; save it as UTF-8'],
    ['[{path: bad.env, format: raw}]', 'bad.env:2:1: expected KEY=VALUE, without spaces in KEY'],
    [
      'slot.env',
      'a.yaml:4:15: services.web.env_file: A in slot.env: {{.Task.Age}} is not a known template; write one of {{.Node.Hostname}}, {{.Node.ID}}, {{.Node.Platform.OS}}, {{.Node.Platform.Architecture}}, {{.Task.Slot}}, {{.Task.Name}}, {{.Task.ID}}, {{.Service.Name}}, {{.Service.ID}}, {{.Service.Labels}}, {{index .Service.Labels "NAME"}}',
    ],
    ['""', 'a.yaml:4:15: services.web.env_file: expected the path of a file, such as ./app.env'],
    [
      '[{required: false}]',
      'a.yaml:4:16: services.web.env_file[0]: expected the path of a file, such as ./app.env',
    ],
    ['[{path: [a]}]', 'a.yaml:4:23: services.web.env_file[0].path: expected text, found a list'],
    [
      '{path: app.env}',
      'a.yaml:4:15: services.web.env_file: expected a file, or a list such as [{path: app.env}], found a map',
    ],
    [
      '[{path: app.env, format: json}]',
      "a.yaml:4:40: services.web.env_file[0].format: expected raw (omit format to use the .env syntax), found 'json'",
    ],
    ['~ann/app.env', 'a.yaml:4:15: services.web.env_file: write ~ann/app.env as an absolute path'],
  ])('%s', (value, wrong) => {
    const files = {
      ...beside,
      'bad.env': 'A=1\nA B=2',
      'open.env': 'A="open',
      'win.env': Buffer.from('\uFEFFA=1\r\n', 'utf16le'),
      'latin.env': Buffer.from('A=1\nB=Größe für Müller', 'latin1'),
      'slot.env': 'A={{.Task.Age}}',
    };
    expect(mistakes(withKeys(`env_file: ${value}`), { beside: files, env })).toEqual([wrong]);
  });
});

describe('format: raw', () => {
  const read = (text: string) => {
    const report = createReport();
    return { values: parseRaw('raw.env', text, () => undefined, report), report };
  };

  it('keeps every value as it is written', async () => {
    const value = fc.string({ unit: 'grapheme' }).map((text) => text.replaceAll(/[\r\n]/g, ''));
    await fc.assert(
      fc.property(value, value, (first, second) => {
        const { values, report } = read(`A=${first}\r\n  B=${second}\n`);
        expect([...values]).toEqual([
          ['A', first],
          ['B', second],
        ]);
        expect(report.problems).toEqual([]);
      }),
      { seed: 1 },
    );
  });

  it('has a line for each mistake, and reads the rest', async () => {
    const sign = fc.constantFrom('A', '=', ' ', '#', '"', '$', '\n', '\r\n', '\t');
    await fc.assert(
      fc.property(fc.array(sign, { maxLength: 30 }), (signs) => {
        const { values, report } = read(`${signs.join('')}\nLAST=1`);
        expect(values.get('LAST')).toBe('1');
        expect(report.problems.every(({ at }) => at.line > 0 && at.column > 0)).toBe(true);
      }),
      { seed: 1 },
    );
  });
});
