import { meetsConstraints } from '../../protocol/auction/images/reports.ts';
import { runningClaims } from '../../protocol/auction/slots/slots.ts';
import { hostBody } from '../../protocol/membership/verdict/view.ts';
import { specImage } from '../../protocol/model/services/image.ts';
import type { Service } from '../../protocol/model/services/read.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import { listRisks } from '../../protocol/views/risks/index.ts';
import { imageOf } from '../engine/model.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

export const singleImageShown: Check = {
  name: 'after a failed pull, two hosts have the image or the risk is shown',
  when: 'eventually',
  source: 'rule N30',
  look: (mesh) => alive(mesh).flatMap((host) => [...unshown(mesh, host), ...outdated(host)]),
};

function unshown(mesh: Mesh, host: Host): string[] {
  const state = stateOf(host);
  const atRisk = [...state.services.values()].filter((service) => {
    if (!hasFailedToPull(host, service) || !meetsConstraints(state, host.id, service)) return false;
    const holders = alive(mesh).filter(({ engine }) => engine.images.has(specImage(service.spec)));
    return holders.length < 2 && runningClaims(state, service).some(({ body }) => body.container !== null);
  });
  if (atRisk.length === 0) return [];
  const shown = listRisks(state).flatMap(({ kind, subjects }) => (kind === 'single-image' ? subjects : []));
  return atRisk.flatMap(({ name }) => (shown.includes(name) ? [] : `${host.name} shows no risk for ${name}`));
}

/** The claim tells that the failure was for the present version of the service. */
const hasFailedToPull = (host: Host, { spec, slots, generation }: Service): boolean =>
  host.engine.failedPulls.has(specImage(spec)) &&
  slots
    .flatMap((slot) => entriesOf(stateOf(host).table, 'claim', slot))
    .filter(({ row }) => row.origin === host.id && row.group === generation)
    .some(({ body }) => body.lastFailure?.reason.kind === 'image-failed');

/** A report of a failure must end once the registry gives the image again. */
function outdated(host: Host): string[] {
  if (host.engine.trouble.registryDown) return [];
  return (hostBody(stateOf(host), host.id)?.images ?? [])
    .filter(({ image, status }) => status === 'failed' && !imageOf(host.engine, image).missing)
    .map(({ image }) => `${host.name} still reports that it cannot get ${image}`);
}
