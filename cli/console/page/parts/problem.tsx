/** Problems: each cause once, with what it affects, what shoal has done, and the buttons that help. */

import { Fixes } from './fixes.tsx';
import { MuteButton } from './mute.tsx';
import './problem.css';
import { computed } from '@preact/signals';
import type { Problem } from '../../../../protocol/base/contract/problems.ts';
import {
  detailsCommand,
  groupProblems,
  mostActionableProblem,
  type ProblemGroup,
  problemsToFix,
} from '../../../../protocol/base/formats/problem-groups.ts';
import { problemOutageLines } from '../../../../protocol/base/words/address-health.ts';
import { formatUtc } from '../../../../protocol/base/words/volume-info.ts';
import { mesh } from '../connection/index.ts';
import { links } from '../frame/links.ts';
import { isOwnStack } from '../frame/view.ts';
import { Command, Sentence } from './command.tsx';
import { FailoverButton } from './failover.tsx';
import { Notice } from './state.tsx';
import type { Tone } from './tones.ts';
import { listed } from './words.ts';

/**
 * The problems that have been critical. A service that crashes quickly keeps its place between its crashes.
 */
let critical = new Set<string>();

/** The critical ones come first. */
export const problemGroups = computed(() => {
  const groups = groupProblems(mesh.value?.troubles ?? []);
  const subjectOf = ({ cause: { subject } }: ProblemGroup): string => `${subject.type} ${subject.name}`;
  critical = new Set(
    groups.filter((one) => one.severity === 'critical' || critical.has(subjectOf(one))).map(subjectOf),
  );
  const rank = (group: ProblemGroup): number => (critical.has(subjectOf(group)) ? 0 : 1);
  return groups.sort((a, b) => rank(a) - rank(b));
});

export const toneOf = ({ severity }: ProblemGroup): Tone => (severity === 'critical' ? 'bad' : 'warn');

const LINKS: Record<Problem['subject']['type'], (name: string) => string> = {
  host: links.host,
  service: links.service,
  domain: (name) => links.domains({ name }),
  target: () => links.alerts(),
  backup: () => links.volumes(),
  stack: links.stack,
  drill: links.stack,
  volume: () => links.volumes(),
};

/** Returns the address of the logs that a command prints, if it prints any. */
function printedLogs(command: string): string | undefined {
  const [, verb, ...words] = command.split(' ');
  if (verb !== 'logs') return undefined;
  return links.logs({ of: words.at(-1), ended: words.includes('--previous') });
}

/** Returns the address of the screen that tells more. */
export function screenOf({ subject: { type, name }, command }: Problem): string | undefined {
  const [, verb] = command.split(' ');
  // The alerts have the buttons that keep or undo a failover.
  if (type === 'stack') return links.alerts();
  if (verb === 'volume') return links.volumes();
  const tab = type === 'service' && { why: 'placement', top: 'usage', history: 'versions' }[verb ?? ''];
  return tab ? links.service(name, tab) : LINKS[type]?.(name);
}

function stackOf({ type, name }: Problem['subject']): string | null | undefined {
  const { services = [], domains = [] } = mesh.value ?? {};
  if (type === 'stack') return name;
  const routed = type === 'domain' && domains.find((one) => one.name === name)?.routes.at(-1)?.service;
  const service = type === 'service' ? name : routed;
  return services.find((one) => one.name === service)?.stack;
}

function logsLink({ subject, command }: Problem): string | undefined {
  if (!isOwnStack(stackOf(subject))) return undefined;
  const hasHost = mesh.value?.tasks.some(({ service, host }) => service === subject.name && host !== null);
  const own = subject.type === 'service' && hasHost ? links.logs({ of: subject.name }) : undefined;
  return printedLogs(command) ?? own;
}

export function GroupFixes({ group }: { group: ProblemGroup }) {
  const problems = problemsToFix(group);
  const isOwn = problems.every(({ subject }) => isOwnStack(stackOf(subject)));
  return <Fixes lists={problems.map(({ fixes = [] }) => fixes)} hasButtons={isOwn} />;
}

const SWITCHES = ['POST /failovers/:stack', 'POST /stacks/:stack/recover'];

export function ProblemButtons({ group }: { group: ProblemGroup }) {
  const logs = logsLink(mostActionableProblem(group));
  // A failover that could leave two writers is not listed as a fix, but its dialog lets an admin force it.
  const forced = [group.cause, ...group.effects].flatMap(({ failover, fixes }) =>
    failover && !fixes?.some(({ request }) => request && SWITCHES.includes(request.route))
      ? failover.stack
      : [],
  );
  const stacks = [...new Set(forced)];
  return (
    <>
      {logs && (
        <a class="button" href={logs}>
          Logs
        </a>
      )}
      {stacks.map((stack) => (
        <FailoverButton key={stack} stack={stack} isNamed={stacks.length > 1} />
      ))}
      <MuteButton problem={group.cause} />
    </>
  );
}

export function Affected({ effects }: { effects: readonly Problem[] }) {
  if (effects.length === 0) return null;
  const names = [...new Set(effects.map(({ subject }) => subject.name))];
  return (
    <details class="affected">
      <summary>
        <Sentence text={`Affects ${listed(names, 5)}`} />
      </summary>
      <ul>
        {effects.map((effect) => (
          <li key={effect.key}>
            <a href={screenOf(effect)}>{effect.text}</a>
            <ProblemLines problem={effect} />
            <MuteButton problem={effect} />
          </li>
        ))}
      </ul>
    </details>
  );
}

export function ProblemLines({ problem: { cause, done, mutedUntil } }: { problem: Problem }) {
  return (
    <div class="problem-lines">
      {cause && (
        <p>
          <Sentence text={cause} />
        </p>
      )}
      {done && (
        <p class="muted">
          <Sentence text={done} />
        </p>
      )}
      {mutedUntil && <p class="muted">muted until {formatUtc(mutedUntil)}</p>}
    </div>
  );
}

const ProblemNotice = ({ group }: { group: ProblemGroup }) => (
  <Notice tone={toneOf(group)}>
    <div class="trouble-notice">
      <div>
        <strong>
          <a href={screenOf(group.cause)}>
            <Sentence text={group.cause.text} />
          </a>
        </strong>
        {problemOutageLines([group.cause, ...group.effects]).map((line) => (
          <p key={line}>{line}</p>
        ))}
        <ProblemLines problem={group.cause} />
        <Affected effects={group.effects} />
        <GroupFixes group={group} />
      </div>
      <div class="row">
        <ProblemButtons group={group} />
        {detailsCommand(group) && <Command words={mostActionableProblem(group).command} />}
      </div>
    </div>
  </Notice>
);

/** Shows the problems of some subjects, each under its cause, which may belong to another subject. */
export function Problems({ about = () => true }: { about?: (subject: Problem['subject']) => boolean }) {
  const groups = problemGroups.value.flatMap((group) => {
    if (about(group.cause.subject)) return group;
    const effects = group.effects.filter(({ subject }) => about(subject));
    return effects.length > 0 ? { ...group, effects } : [];
  });
  return (
    <>
      {groups.map((group) => (
        <ProblemNotice key={group.cause.key} group={group} />
      ))}
    </>
  );
}
