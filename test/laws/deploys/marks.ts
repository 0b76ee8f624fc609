/**
 * What shoal still lacks to keep the law. Remove a mark once its cases pass: they are then ordinary tests,
 * and the seeds also draw the steps that it concerns.
 */

import type { CASES } from './cases.ts';
import { changedBy, type Edit, frontOf, type Stack, type Step, staying } from './oracle.ts';

export function factsOf(stack: Stack, step: Step, earlier: Step[]) {
  const changed = changedBy(stack, step, earlier.length + 1);
  const [serving, before] = stack.lists[frontOf(stack.lists)]!.toReversed();
  return {
    ...step,
    stack,
    earlier,
    has: (...some: Edit[]) => some.some((edit) => step.edits?.includes(edit)),
    /** the sound releases that a failure undoes */
    undone: step.flaw ? changed.filter((one) => !one[1].flaw && !staying(changed).includes(one)) : [],
    hasSameImage: serving!.version === before?.version,
  };
}

interface Mark {
  missing: string;
  /** the cases that fail for want of it, each with its breach */
  breaks: Partial<Record<keyof typeof CASES, RegExp>>;
  /** no seed draws such a step */
  concerns(facts: ReturnType<typeof factsOf>): unknown;
}

export const MARKS: Mark[] = [
  {
    missing: 'a failed release is undone by default',
    breaks: { 'a late crash': /late-crash|containers keep starting/ },
    concerns: ({ stack, flaw, command }) => !stack.action && flaw?.[0] === 'web' && command !== 'rollback',
  },
  {
    missing: 'a front page that answers 500 fails a new image, also without a migration',
    breaks: { 'a front page that answers 500': /the command exits with 0/ },
    concerns: ({ flaw, has }) => flaw?.[1] === 'status 500' && !has('migration'),
  },
  {
    missing: 'the sound services of a failed deploy go back too',
    breaks: {
      'a worker that crashes beside a sound web server': /leads to shop:web-1/,
      'a failed migration beside a new label': /the settings are .*team1/,
    },
    // New containers wait for the migration, so they need not go back.
    concerns: ({ flaw, undone, earlier }) =>
      undone.some(([, { version }]) => flaw?.[0] !== 'migrate' || version <= earlier.length),
  },
  {
    missing: 'a release whose migration has failed no longer waits',
    breaks: { 'scaling after a failed migration': /the command exits with 1/ },
    concerns: ({ stack, edits, command }) =>
      stack.lists.migrate!.at(-1)!.flaw && !edits && command !== 'stack rollback',
  },
  {
    missing: 'an undo returns the settings of updates',
    breaks: { 'a crash with a new monitoring period': /the settings are \[11s/ },
    concerns: ({ flaw, has }) => flaw && has('monitor'),
  },
  {
    missing: 'a deploy that stalls is undone',
    breaks: { 'an update after a release that found no host': /the command exits with 1/ },
    concerns: ({ flaw }) => flaw?.[1] === 'no host',
  },
  {
    missing: 'a failed restart returns to the release that was serving',
    breaks: { 'a restart that crashes': /shop:web-0-80 is back/ },
    concerns: ({ flaw, command }) => flaw && command === 'restart',
  },
  {
    missing: 'old addresses last until a deploy has worked, also if no command waits',
    breaks: { 'an unwatched rename': /port 8080 does not answer/ },
    concerns: ({ accident, has }) => accident === 'no watcher' && has('rename'),
  },
  {
    missing: 'the hosts finish a deploy whose command has ended early',
    breaks: {
      'a rename whose judge dies': /shop:app-1-80,shop:web-0-80/,
      'a dropped network whose judge dies': /shop:web-1-80 reaches the database/,
    },
    concerns: ({ accident, has }) =>
      (accident === 'dead judge' || accident === 'reboot' || accident === 'split') &&
      has('rename', 'network'),
  },
  {
    missing: 'a new route takes no requests from an old one until its deploy has worked',
    breaks: {
      'a new service at a path of an old one': /shop.test\/files does not answer/,
      'a new service that crashes at such a path': /shop.test\/files does not answer/,
    },
    concerns: ({ has }) => has('new service'),
  },
  {
    missing: 'an undo stops the service that was to replace another',
    breaks: { 'a rename that crashes': /shop:app-1-80-crash|containers keep starting/ },
    concerns: ({ flaw, has }) => flaw && has('rename'),
  },
  {
    missing: 'a rollback takes back a change of settings, and leaves the image',
    breaks: { 'a rollback of a new port': /shop:web-0-80 is back/ },
    concerns: ({ command, hasSameImage }) => command === 'rollback' && hasSameImage,
  },
  {
    missing: 'a rollback passes over a release that was replaced before it had worked',
    breaks: { 'a rollback after two updates that overlap': /shop:web-1-80 is back/ },
    concerns: ({ command, earlier }) =>
      command === 'rollback' && earlier.some((one) => one.accident === 'overlap'),
  },
  {
    missing: 'the rollback of a stack leaves a service that was changed since',
    breaks: { 'a hotfix between a failed migration and its rollback': /shop:web-0-80 is back/ },
    concerns: ({ command, earlier, stack }) =>
      command === 'stack rollback' && stack.lists.migrate!.at(-1)!.flaw && earlier.at(-1)!.edits,
  },
  {
    missing: 'a split loses no release that has worked',
    breaks: {
      'a sound and a crashing release on the sides of a split': /port 8080 leads to|shop:web-0-80 is back/,
    },
    concerns: ({ accident }) => accident === 'rival',
  },
];
