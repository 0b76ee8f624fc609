/** The laws of what shoal says about a change (rule C52). */
import { describe, expect, it } from 'vitest';
import type { Finding, FindingKind } from '../../protocol/base/contract/findings.ts';
import type { DeployResult } from '../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { dryRunDeploy } from '../../protocol/control/commands/dry-run.ts';
import { meshForChanges } from './drawn-changes.ts';
import { useOtherWords } from './other-words.ts';

const FIRST_SEED = Number(process.env.SHOAL_TEST_SEED ?? 1);
const COMMANDS = 20;

const findingsIn = (answer: unknown): Finding[] =>
  ([answer].flat() as DeployResult[]).flatMap(({ findings = [] }) => findings);
const printedIn = (answer: unknown): Finding[] => findingsIn(answer).filter(({ level }) => level !== 'info');
const without = (keys: string[], value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (key, inner) => (keys.includes(key) ? undefined : inner)));

function saidBy(answer: unknown): unknown {
  // Only a plan lists the refusals after the first one.
  if (!Array.isArray(answer)) return without(['findings'], answer);
  return (answer as DeployResult[]).map(({ service, result, changes, findings = [] }) => ({
    service,
    result,
    changes,
    findings,
  }));
}

describe.each([FIRST_SEED, FIRST_SEED + 1])('with seed %i', (seed) => {
  it('other words change no service, kind, level or code', () => {
    function play(): unknown[] {
      const { draw, give, state } = meshForChanges(seed);
      return Array.from({ length: COMMANDS }, () => [
        give(draw()),
        state().meta.seq,
        [...state().services.values()].map(({ spec }) => spec),
      ]);
    }
    const usual = play();
    useOtherWords();
    const other = play();
    const words = ['text', 'notes', 'infoNotes', 'message', 'id'];
    expect(other).not.toEqual(usual);
    expect(without(words, other)).toEqual(without(words, usual));
  });

  it('a plan has the findings and changes of its deploy, and the notes are their texts', () => {
    const { draw, give, informed, state } = meshForChanges(seed);
    for (const command of Array.from({ length: COMMANDS }, draw)) {
      const plan = command.command === 'deploy' && dryRunDeploy(state(), informed(command));
      const answer = give(command);
      if (plan) expect(saidBy(plan)).toEqual(saidBy(answer));
      const notes = ([answer].flat() as DeployResult[]).flatMap((result) => result.notes ?? []);
      expect(notes).toEqual(findingsIn(answer).map(({ text }) => text));
    }
  });

  it('a repeated deploy prints only what does not work, and its new expiry', () => {
    // Until a task can be placed, its new volume does not exist, and each deploy may be the one that starts
    // it empty.
    const repeated: FindingKind[] = [
      'weak-standby',
      'no-metrics',
      'other-site',
      'unmet-constraint',
      'empty-start',
      'expires',
    ];
    const { draw, give } = meshForChanges(seed);
    for (const command of Array.from({ length: COMMANDS }, draw)) {
      const first = give(command);
      if (command.command !== 'deploy' || !Array.isArray(first)) continue;
      // A release that waits is not in place yet, so what it brings is still new.
      if (command.services.some(({ Labels }) => Labels?.['shoal.depends-on'])) continue;
      const again = printedIn(give(command));
      expect(again.filter(({ kind, level }) => level !== 'warning' && !repeated.includes(kind))).toEqual([]);
    }
  });

  it('a note that a service has not had before is printed', () => {
    const { draw, give } = meshForChanges(seed);
    // These need no action.
    const others: FindingKind[] = ['kept-data'];
    const known = new Set<string>();
    for (const command of Array.from({ length: COMMANDS }, draw)) {
      if (command.command !== 'deploy' || command.exact) continue;
      const findings = findingsIn(give(command)).filter(({ kind }) => !others.includes(kind));
      expect(findings.filter(({ level, text }) => level === 'info' && !known.has(text))).toEqual([]);
      for (const { text } of findings) known.add(text);
    }
  });
});

const web = (Image: string, Labels: Record<string, string>): ServiceSpec => ({
  Name: 'shop_web',
  Labels,
  Mode: { Replicated: { Replicas: 2 } },
  TaskTemplate: { ContainerSpec: { Image } },
  EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8080, PublishMode: 'ingress' }] },
});

it('the deploys of an ordinary project print no note', () => {
  const { give } = meshForChanges(1);
  const Mounts = [{ Type: 'volume', Source: 'shop_data', Target: '/data' }];
  const db = { Name: 'shop_db', TaskTemplate: { ContainerSpec: { Image: 'db:1', Mounts } } };
  const labels = { 'shoal.host': 'http://shop.test' };
  for (const services of [[web('web:1', labels), db], [web('web:2', labels), db], [web('web:2', labels)]]) {
    const answer = give({ command: 'deploy', stack: 'shop', services, prune: true });
    expect(answer).toHaveLength(2);
    expect(printedIn(answer)).toEqual([]);
  }
});

it('a refusal has the kind of its guard', () => {
  const services = [web('web:1', {}), { ...web('web:1', {}), Name: 'shop_other' }];
  expect(meshForChanges(1).give({ command: 'deploy', stack: 'shop', services })).toMatchObject({
    kind: 'ports',
  });
});

it.each([
  ['shoal.domain', 'shoal.host?'],
  ['shoal.domains', 'shoal.host?'],
  ['shoal.hosts', 'shoal.host?'],
  ['Shoal.Host', 'shoal.host?'],
  ['shoal.proxy_options', 'shoal.proxy-options?'],
  ['shoal.xyzzy', 'shoal.xyzzy'],
])('the unknown label %s is accepted with a note that names %s', (label, named) => {
  const services = [web('web:1', { [label]: 'a', 'shoaling.host': 'b' })];
  expect(meshForChanges(1).give({ command: 'deploy', stack: null, services, edit: 'new' })).toMatchObject([
    {
      result: 'created',
      findings: [{ kind: 'unknown-setting', level: 'note', text: expect.stringContaining(named) }],
    },
  ]);
});
