/** Lists all kinds of notes on a change. Like a guard, a note looks at a change, but it never stops one. */

import type { NoteKind } from '../../base/contract/findings.ts';
import { userRuleNotes } from '../../network/domains/access/notes.ts';
import type { Origin } from '../guards/change.ts';
import { addressNotes, metricsNotes } from './addresses.ts';
import { backupNotes } from './backups.ts';
import {
  accessRuleNotes,
  defaultPortNotes,
  domainRuleNotes,
  newDeepNameNotes,
  openPathNotes,
  publishedPortNotes,
  routeNotes,
} from './domains.ts';
import { droppedOptionNotes } from './dropped-options.ts';
import { earlierSecretNotes, failedUpdateNotes } from './earlier-files.ts';
import { emptiedNotes } from './emptied-variables.ts';
import { emptyStartNotes, lackingNotes, passedOverNotes, swapNotes, unmountedNotes } from './empty-start.ts';
import {
  replacedFolderNotes,
  sharedFolderNotes,
  systemFolderNotes,
  uncheckedFolderNotes,
} from './folders.ts';
import { formerCopyNotes } from './former-copies.ts';
import { platformNotes, refusedNotes } from './images.ts';
import { type Find, type Moment, ofAll, ofSpec, ofStep } from './note.ts';
import { constraintNotes, ipv6Notes, orderNotes, workerNotes } from './placement.ts';
import { secondCopyNotes } from './project.ts';
import { repeatedJobNotes } from './repeated-jobs.ts';
import { siteNotes } from './site.ts';
import { socketNotes } from './socket-rights.ts';
import { standbyNotes, unfencedNotes } from './standbys.ts';
import { unknownLabelNotes } from './unknown-labels.ts';
import { driverNotes, replicaVolumeNotes, silentHostNotes, writerNotes } from './volumes.ts';

/** The level of a note that needs no action, so only `--verbose` prints it. */
const INFO = 'info';
/** The level of a note on a setting that its author may have meant. If the services had this note before the change, it is only information. */
export const ONCE = 'once';
/** The level of a note on what this very change does, or on something that does not work until the user acts. */
const NOTE = 'note';
/** The level of a note for which the command line asks for confirmation first. */
const ASK = 'ask';
type Level = typeof INFO | typeof ONCE | typeof NOTE | typeof ASK;

const AUTHORED: Origin[] = ['file', 'docker'];
const DEPLOYS: Origin[] = [...AUTHORED, 'restore'];
const SCALING: Origin[] = [...AUTHORED, 'update', 'scale'];
const SEARCHING: Origin[] = [...SCALING, 'restore'];
const MOUNTING: Origin[] = [...AUTHORED, 'rollback'];

/** Notes are printed in this order, after the warnings of the guards. `applyChange` runs a line's function for the origins that the line names. A line without a function is a note that a command or the agent adds itself, with `addNotes`. */
// biome-ignore format: the columns stay aligned
export const NOTES: Record<NoteKind, [Level] | [Level, Origin[], Moment, Find]> = {
  'second-copy':         [NOTE, ['file'],  'before',  ofAll(secondCopyNotes)],
  'unresolved-tag':      [NOTE],
  'kept-port':           [INFO],
  'unknown-setting':     [NOTE, AUTHORED,  'before',  ofSpec(unknownLabelNotes)],
  'socket-access':       [ONCE, DEPLOYS,   'before',  ofStep(socketNotes)],
  'refused-image':       [NOTE, DEPLOYS,   'before',  ofStep(refusedNotes)],
  'moved-tag':           [NOTE],
  'silent-host':         [NOTE, SEARCHING, 'before',  ofStep(silentHostNotes)],
  'unmet-constraint':    [NOTE, DEPLOYS,   'before',  ofSpec(constraintNotes)],
  'unreadable-secret':   [NOTE, DEPLOYS,   'before',  ofSpec(workerNotes)],
  'stops-first':         [ONCE, DEPLOYS,   'before',  ofSpec(orderNotes)],
  'ignored-option':      [ONCE, DEPLOYS,   'before',  ofSpec(droppedOptionNotes)],
  'ipv4-only':           [INFO, DEPLOYS,   'before',  ofSpec(ipv6Notes)],
  'moved-route':         [NOTE, DEPLOYS,   'before',  ofStep(routeNotes)],
  'unlikely-port':       [ONCE, DEPLOYS,   'before',  ofSpec(defaultPortNotes)],
  'ignored-protection':  [ONCE, DEPLOYS,   'before',  ofSpec(accessRuleNotes)],
  'open-domain':         [NOTE, DEPLOYS,   'before',  ofSpec(userRuleNotes)],
  'found-port':          [NOTE],
  'rule-not-in-file':    [NOTE],
  'still-private':       [ONCE, DEPLOYS,   'before',  ofSpec(domainRuleNotes)],
  'deep-name':           [NOTE, DEPLOYS,   'before',  ofStep(newDeepNameNotes)],
  'replaced-file':       [NOTE],
  'emptied-variable':    [NOTE, AUTHORED,  'before',  ofStep(emptiedNotes)],
  'former-copy':         [NOTE, AUTHORED,  'before',  ofStep(formerCopyNotes)],
  'replaced-folder':     [NOTE, AUTHORED,  'before',  ofStep(replacedFolderNotes)],
  'unchecked-folder':    [NOTE, ['file'],  'before',  ofStep(uncheckedFolderNotes)],
  'shared-folder':       [ONCE, AUTHORED,  'before',  ofStep(sharedFolderNotes)],
  'system-folder':       [ONCE, AUTHORED,  'before',  ofSpec(systemFolderNotes)],
  'live-folder':         [NOTE],
  'volume-driver':       [ONCE, DEPLOYS,   'written', ofStep(driverNotes)],
  'replica-volumes':     [NOTE, SCALING,   'written', ofStep(replicaVolumeNotes)],
  'unfit-platform':      [ONCE, DEPLOYS,   'before',  ofStep(platformNotes)],
  'other-writer':        [NOTE, DEPLOYS,   'written', ofStep(writerNotes)],
  'backup':              [ONCE, AUTHORED,  'before',  ofAll(backupNotes)],
  'release-backup':      [NOTE],
  'open-port':           [ONCE, AUTHORED,  'before',  ofAll(publishedPortNotes)],
  'open-path':           [NOTE, DEPLOYS,   'before',  ofAll(openPathNotes)],
  'ended-rule':          [NOTE],
  'opened-path':         [NOTE],
  'no-metrics':          [NOTE, DEPLOYS,   'before',  ofAll(metricsNotes)],
  'no-virtual-ip':       [INFO, DEPLOYS,   'written', ofAll(addressNotes)],
  'kept-data':           [INFO],
  'early-prune':         [ASK],
  'lost-domain':         [NOTE],
  'shared-secret':       [NOTE],
  'repeated-job':        [ONCE, AUTHORED,  'before',  ofStep(repeatedJobNotes)],
  'skipped-job':         [NOTE],
  'kept-default':        [NOTE],
  'host-ports':          [NOTE],
  'empty-start':         [NOTE, AUTHORED,  'before',  ofStep(emptyStartNotes)],
  'swapped-volume':      [NOTE, MOUNTING,  'before',  ofStep(swapNotes)],
  'lost-mount':          [ASK,  AUTHORED,  'before',  ofStep(unmountedNotes)],
  'ignored-files':       [NOTE, DEPLOYS,   'placed',  ofStep(passedOverNotes)],
  'missing-volume':      [NOTE, DEPLOYS,   'before',  ofStep(lackingNotes)],
  'weak-standby':        [NOTE, DEPLOYS,   'placed',  ofStep(standbyNotes)],
  'unfenced-failover':   [ONCE, DEPLOYS,   'placed',  ofStep(unfencedNotes)],
  'other-site':          [NOTE, DEPLOYS,   'placed',  ofStep(siteNotes)],
  'expires':             [NOTE],
  'lost-grant':          [NOTE],
  'kept-settings':       [NOTE],
  'rolls-forward':       [NOTE],
  'pending-rollback':    [NOTE],
  'earlier-secret':      [NOTE, ['rollback'], 'before', ofStep(earlierSecretNotes)],
  'failed-update':       [NOTE, ['secret'], 'before', ofStep(failedUpdateNotes)],
  'restarted-dependant': [NOTE],
  'dropped-release':     [NOTE],
  'ambiguous-name':      [NOTE],
  'running-dependant':   [NOTE],
  'unfinished-update':   [NOTE],
  'prunable-volume':     [NOTE],
  'beside-compose':      [NOTE],
  'anonymous-volume':    [NOTE],
  'renewed-volume':      [NOTE],
  'unmounted-data':      [NOTE],
  'next-run':            [INFO],
  'no-run':              [NOTE],
  'unstored-file':       [NOTE],
  'waiting-release':     [INFO],
  'unchecked-host':      [NOTE],
};
