/** `shoal volume ls` has one row for each volume, and `--all` one for each copy. */
import { expect, it, onTestFinished } from 'vitest';
import { startFakeAgent } from '../../cli/fake-agent.ts';
import { shoal } from '../../cli/run.ts';

const at = new Date().toISOString();
const copy = (host: string, more = {}) => ({
  host,
  hostId: host,
  state: 'alive',
  since: at,
  isUsed: false,
  ...more,
});
const volume = (name: string, copies: object[], more = {}) => ({
  name,
  services: ['db'],
  usedBy: ['db'],
  copies,
  ...more,
});
const standby = { wanted: 1, copies: [{ host: 'h2', stage: 'current', state: 'alive', takenAt: at }] };
const aside = { of: 'rows', kind: 'restore', at };
const VOLUMES = [
  volume('rows', [copy('h1', { isUsed: true }), copy('h3'), copy('h4', { mayHaveOwnWrites: true })], {
    standby,
  }),
  volume('rows-aside-20260301-140500', [copy('h1', { isUsed: true })], { aside, services: [], usedBy: [] }),
  volume('files', [copy('h5', { isUsed: true, state: 'failed' }), copy('h3')]),
];

async function list(...flags: string[]): Promise<string[]> {
  const agent = await startFakeAgent({
    'GET /volumes': () => VOLUMES,
    'GET /backups': () => [{ volumes: ['rows', 'files'], unsaved: ['files'], last: { at }, state: 'ok' }],
  });
  onTestFinished(agent.close);
  const { out } = await shoal(['volume', 'ls', ...flags], { socket: agent.socket });
  return out.trim().split('\n');
}

it('has one row for each volume, with its standby, its backup and the count of other copies', async () => {
  expect((await list()).filter((line) => !line.startsWith('answered by'))).toEqual([
    expect.stringMatching(/^VOLUME +HOST +SERVICE +STANDBY +BACKUP +OTHER COPIES +STATE$/),
    expect.stringMatching(/^rows +h1 +db +h2, \S+ \w+ old +\S+ \w+ old +3\b/),
    expect.stringMatching(/^files +h5 +db +- +none yet +1 +host failed$/),
  ]);
});

it('says with --all whether each other copy can be deleted', async () => {
  const all = (await list('--all')).join('\n');
  expect(all).toMatch(/^rows +h3 .*You can delete it with `shoal volume rm rows --host h3`$/m);
  expect(all).toMatch(/^rows +h4 .*only if you can spare writes/m);
  expect(all).toMatch(/^rows-aside.*only if you can spare writes/m);
  expect(all).toMatch(/^files +h3 .*Keep it, since the copy in use is out of reach$/m);
});

it('prints all volumes as JSON', async () => {
  expect(JSON.parse((await list('--json')).join('')).data).toEqual(VOLUMES);
});
