/**
 * Answers for each kind of note why nothing is lost, leaked or taken down beyond what the user asked for.
 * Nobody reads the notes of a script. So if no true sentence says that, write a guard or change the default.
 */

import type { NoteKind } from '../../base/contract/findings.ts';

/** One sentence that says why the note describes no harm. */
type WhyHarmless = `${string}.`;

/** The order is that of `NOTE_TABLE`. */
export const NOTE_ANSWERS: Record<NoteKind, WhyHarmless> = {
  'second-copy': 'The command names the new stack, and the first one keeps its services, data and addresses.',
  'unresolved-tag': 'A running service keeps an image that it has, or else a guard refuses the change.',
  'kept-port': 'The port stays open exactly where it was.',
  'unknown-setting':
    'The label changes nothing, and a guard refuses one that is meant to protect the service.',
  'socket-access':
    'The service had that access before, or the file asks for it by a mount or by `engine-socket`.',
  'kept-image': 'The service keeps the image that it runs.',
  'silent-host':
    'No service of the mesh has had that volume, and any files on the silent host stay as they are.',
  'unmet-constraint':
    'Running replicas stay, and the tasks of a global service end only if the user says so.',
  'unreadable-secret': 'The secret is withheld from a worker, so nobody can read more than before.',
  'stops-first':
    'The short gap keeps two tasks from using one volume or port, as in any routine update of these.',
  'ignored-option': 'These options only tune a container, and Docker ignores them in the same cases.',
  'ipv4-only':
    "The file asks for a port on every host, and a guard asks before Compose's IPv6 clients lose theirs.",
  'confined-port': 'The port opens where the file places its service, and a guard asks before one closes.',
  'moved-route':
    'The domain gets the port that the file exposes, and a guard refuses one that is known to be closed.',
  'unlikely-port':
    'The domain leads to the port that the file exposes, and the proxy passes on nothing but HTTP.',
  'open-domain':
    "Neither the file nor the domain names an access rule, and the deployer's rule never covered it.",
  'found-port':
    'The user has asked for a domain, and it leads to the only port on which the service listens.',
  'rule-not-in-file':
    'The command only adds an access rule, and a deploy of the file to this service keeps it.',
  'still-private': 'An access rule covers more than the file says, so nothing is opened.',
  'former-copy': 'The copy was read-only and came from the client, which still has those files.',
  'replaced-folder':
    'The task only reads the folder, or an operator has accepted the new one: a guard refuses the rest.',
  'unchecked-folder':
    'A guard asks before a writer is replaced, and a reader only keeps the files that it has.',
  'shared-folder': 'Several hosts write a folder only if the file calls it shared.',
  'live-folder': 'The command copies these read-only paths as it always does, and the host keeps its files.',
  'volume-driver':
    'Several hosts write a volume only if the file says so, and an existing volume stays as it is.',
  'unfit-platform':
    'Such a host has no task of the service, since a guard refuses an image that would end one.',
  'other-writer':
    'The file names that volume, and a task waits rather than write it beside the same program.',
  backup: "A backup fails if it leaves out data of the hosts' own disks that nobody has excluded.",
  'release-backup': 'The release has its backup, or the user has chosen to go without.',
  'open-port':
    "The file itself publishes these ports, and a guard refuses one that leads around a service's rule.",
  'ended-rule': 'The access rule stays with its name, or returns with the next service of its stack there.',
  'opened-path': 'Unless its pages stay closed, a guard has asked first, or the user restores a backup.',
  'no-metrics': 'The service cannot read metrics, and nothing else changes.',
  'no-virtual-ip': 'Clients keep getting the kind of address that they have always got.',
  'kept-data': 'The user has asked to remove these services, and their volumes stay.',
  'lost-domain':
    'The user has asked to remove the service of these domains, and a guard asks if it may have a successor.',
  'repeated-job': 'The file makes a service wait for this job, so Compose runs it at each `up` too.',
  'skipped-job': 'The job does not run again, so the data stays as it is.',
  'host-ports': 'The ports still open where the tasks run, which is on fewer hosts than the client allows.',
  'empty-start':
    'The file names a new volume, the old one stays, and a guard stops that for a service that exists.',
  'ignored-files': "The mesh has no data at that path yet, and the other host's folder stays as it is.",
  'missing-volume':
    'Those hosts have no files to lose, and a global service has a separate volume on each host.',
  'weak-standby':
    'The standby cannot do that yet, and a guard asks before settings, mounts or constraints end one.',
  'unfenced-failover':
    'The file says `unfenced`, or the user has written or restored the label that stands for it.',
  'other-site': 'Tasks stay where their data is, or run at another site until theirs has a host.',
  expires: 'Somebody has given the stack a lifetime, and only volumes that were created with it are deleted.',
  'lost-grant': "The deployer's own file drops the setting, and the service gets no right that it lacked.",
  'kept-settings': 'A rollback leaves these settings as they are, so it opens and ends nothing.',
  'rolls-forward': 'A rollback takes back the last change, as in Swarm, and that change was a rollback.',
  'earlier-secret': 'The user has asked for the version with that value, and the newer value stays stored.',
  'restarted-dependant': 'The file asks for this restart with `restart: true`.',
  'ambiguous-name': 'The command acts on the one service that has this full name, and on no other.',
  'running-dependant': 'The user has named the service that stops, and its dependants keep running.',
  'prunable-volume':
    "The stop deletes nothing: only a prune that somebody gives to Docker would, as after Compose's `down`.",
  'beside-compose':
    'The Compose project keeps running, and a task waits rather than write one of its volumes.',
  'next-run': 'The job runs when its schedule says.',
  'no-run': 'The job waits for a host, or its own schedule has no further run, and no data is touched.',
  'unstored-file': 'The deploy is made, and the user still has the file of which the mesh lacks a copy.',
  'unchecked-host': 'Only a plan has this note, and a plan changes nothing.',
};
