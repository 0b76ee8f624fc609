/** Turns shared namespaces and `volumes_from` into labels, since Docker's specification has no keys for them. `protocol/model/services/options/` applies them. */

import { JOINED_SERVICES_LABEL, LABEL_PREFIX } from '../../../protocol/base/formats/labels.ts';
import type { ServiceDraft, ShareDraft } from '../draft.ts';

export const sharesAsLabels = (
  stack: string,
  { networkMode, pid, ipc, volumesFrom = [] }: ServiceDraft,
): [name: string, value: string][] => {
  const shares: [part: string, share: ShareDraft | undefined][] = [
    ['network', networkMode],
    ['pid', pid],
    ['ipc', ipc],
    ...volumesFrom.map((share): [string, ShareDraft] => ['volumes', share]),
  ];
  const modes = shares.flatMap(([part, share]): [string, string][] =>
    share?.mode === undefined ? [] : [[`${LABEL_PREFIX}${part}`, share.mode]],
  );
  const joins = shares.flatMap(([part, share]) =>
    share?.service === undefined ? [] : `${part}=${stack}_${share.service}${share.isReadOnly ? ':ro' : ''}`,
  );
  return joins.length > 0 ? [...modes, [JOINED_SERVICES_LABEL, [...new Set(joins)].sort().join(' ')]] : modes;
};
