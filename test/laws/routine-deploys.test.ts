/**
 * A routine deploy never needs consent, and is never refused (rule C52). A script deploys ordinary edits of
 * each example, onto a stack of today and onto one that the previous release has deployed.
 */
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DeployResult } from '../../protocol/base/contract/results.ts';
import { createRandom, type Random, randomBelow } from '../../protocol/base/random.ts';
import { type Service, shortName } from '../../protocol/model/services/read.ts';
import { volumeSources } from '../../protocol/model/volumes/of-slot.ts';
import { stateOf } from '../../sim/mesh/mesh.ts';
import { hasPreviousSources, PREVIOUS } from '../previous.ts';
import { Desk } from './routine/desk.ts';
import { EDITS, type Edit } from './routine/edits.ts';
import { openPreviousRelease, type PreviousRelease } from './routine/previous.ts';
import { projectsIn } from './routine/projects.ts';

const SEED = Number(process.env.SHOAL_TEST_SEED ?? 1);
const EDITS_PER_PROJECT = Number(process.env.SHOAL_TEST_EDITS ?? 3);
/** Such projects may be refused from the start, and are then skipped. */
const OF_OTHERS = process.env.SHOAL_TEST_PROJECTS;

const PROJECTS = projectsIn(OF_OTHERS ?? join(import.meta.dirname, '../../examples')).map((folder, at) => ({
  name: basename(folder),
  folder,
  at,
}));
const ALL_EDITS = Object.keys(EDITS) as Edit[];

/** Guards object to these only where there is data, and many projects have none. */
const EDITS_OF_DATA: Edit[] = ['moved tags', 'new volume'];

/** The projects take the edits in turn, so that even a short run has all of them. */
const editsOf = (project: number): Edit[] =>
  Array.from(
    { length: EDITS_PER_PROJECT },
    (_, at) => ALL_EDITS[(SEED + project * EDITS_PER_PROJECT + at) % ALL_EDITS.length]!,
  );

const hasData = ({ spec }: Service): boolean => volumeSources(spec).length > 0;

function applyEdit({ file, mesh, push }: Desk, edit: Edit, number: number, random: Random): string {
  const stored = [...stateOf(mesh.hosts[0]!).services.values()];
  const ofFile = stored.filter((one) => file.services[shortName(one)]);
  const pool = EDITS_OF_DATA.includes(edit) && ofFile.some(hasData) ? ofFile.filter(hasData) : ofFile;
  const chosen = pool[randomBelow(random, pool.length)]!;
  const service = file.services[shortName(chosen)]!;
  EDITS[edit]({ file, service, spec: chosen.spec, specs: stored.map(({ spec }) => spec), number, push });
  return `${edit} (${chosen.name})`;
}

async function expectRoutine(desk: Desk, project: number): Promise<void> {
  const random = createRandom(SEED * 1_000 + project);
  const story: string[] = [];
  const ofData = [...stateOf(desk.mesh.hosts[0]!).services.values()].some(hasData) ? EDITS_OF_DATA : [];
  for (const [number, edit] of [...new Set([...editsOf(project), ...ofData])].entries()) {
    story.push(applyEdit(desk, edit, number, random));
    const { code, out, err } = await desk.deploy();
    expect(code, `${story.join(', ')}: ${err}${out}`).toBe(0);
    const results: DeployResult[] = JSON.parse(out).data;
    const questions = results.flatMap(({ findings = [] }) => findings).filter(({ level }) => level === 'ask');
    expect(questions, story.join(', ')).toEqual([]);
  }
  const tasks = desk.mesh.hosts.flatMap(({ engine }) => engine.started);
  if (!OF_OTHERS) expect(tasks).not.toEqual([]);
}

function testProjects(previous: () => PreviousRelease | undefined): void {
  it.for(PROJECTS)('$name takes ordinary edits', async ({ folder, at }, { skip }) => {
    const desk = new Desk(folder, SEED, previous());
    const refusal = await desk.begin();
    skip(OF_OTHERS !== undefined && refusal !== null, `${refusal}`);
    expect(refusal).toBeNull();
    await expectRoutine(desk, at);
  });
}

describe('deployed today', () => testProjects(() => undefined));

describe.skipIf(!hasPreviousSources())(`deployed by ${PREVIOUS.name}`, () => {
  let previous: PreviousRelease;
  beforeAll(() => {
    previous = openPreviousRelease();
  });
  afterAll(() => previous.close());
  testProjects(() => previous);
});
