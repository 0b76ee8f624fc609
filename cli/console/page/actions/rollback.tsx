/** Returns a service to any of its former versions. */

import { useState } from 'preact/hooks';
import type { ConfirmOption } from '../../../../protocol/base/contract/findings.ts';
import { imageWithShortDigest } from '../../../../protocol/base/formats/image-name.ts';
import { isImageGone } from '../../../base/words/images.ts';
import { call } from '../connection/index.ts';
import { Failed, Field, Notice, useCall } from '../parts/index.ts';
import { type ActionProps, ConfirmChange, useChange, useVersions } from './change.tsx';
import { Differences } from './differences.tsx';
import { runRelease } from './outcomes.ts';

/** `to`: the version that is chosen at first; by default the last one that worked. */
export function Rollback({ service, to, onClose }: ActionProps & { to?: number | undefined }) {
  const change = useChange(service);
  const { id, name, version } = change.read;
  const history = useVersions(change.read);
  const [number, setNumber] = useState(to);
  const former = (history.data ?? [])
    .filter(({ current }) => !current)
    .map((one) => ({ ...one, failed: one.failed ?? one.updateFailure }));
  // A second rollback would lead to the version that has just failed, and one to `returnsTo` changes nothing.
  const returnsTo = history.data?.[0]?.returnsTo;
  const chosen =
    former.find((one) => one.number === number) ??
    former.find((one) => one.isRollbackTarget && returnsTo === undefined) ??
    former.find((one) => !one.failed && one.number !== returnsTo) ??
    former.find((one) => !one.failed) ??
    former[0];
  const images = useCall('GET /images', chosen?.builtId ? {} : null);
  const isGone = chosen && images.data && isImageGone(chosen, images.data);
  const { volumes = [], unnamed } = chosen?.details?.replacement ?? {};
  const hasData = volumes.length > 0 || unnamed === 'kept';
  const run = async (query: ConfirmOption) => {
    const body = { to: chosen!.number, version };
    await runRelease(id, `Roll ${name} back to version ${body.to}`, () =>
      call('POST /services/:service/rollback', { params: { service: id }, query, body }),
    );
  };
  return (
    <ConfirmChange
      change={change}
      route="POST /services/:service/rollback/plan"
      body={chosen ? { to: chosen.number, version } : null}
      title={`Roll back ${name}`}
      verb="Roll back"
      command={['shoal', 'rollback', name, ...(chosen ? ['--to', String(chosen.number)] : [])]}
      run={run}
      onClose={onClose}
      isReady={!isGone && !(chosen?.builtId && images.isLoading)}
      isDanger={chosen?.loses !== undefined}
    >
      {history.error && <Failed error={history.error} retry={history.reload} />}
      {history.data && !chosen && <Notice tone="idle">{name} has no previous version.</Notice>}
      {chosen && (
        <Field label="Version">
          <select value={chosen.number} onChange={(event) => setNumber(Number(event.currentTarget.value))}>
            {former.map(({ number, image, failed }) => (
              <option
                key={number}
                value={number}
              >{`${number}: ${imageWithShortDigest(image)}${failed ? ' (failed)' : ''}`}</option>
            ))}
          </select>
        </Field>
      )}
      {chosen?.failed && <Notice tone="warn">This version has failed before: {chosen.failed}</Notice>}
      {chosen?.loses && <Notice tone="warn">You lose {chosen.loses}.</Notice>}
      {isGone && (
        <Notice tone="bad">
          No host has the built image of this version. Choose another one, or build its sources again.
        </Notice>
      )}
      {hasData && (
        <p>A rollback does not restore data: this version runs with the data that the current one wrote.</p>
      )}
      {chosen?.details && <Differences differences={chosen.details.fromNow} />}
    </ConfirmChange>
  );
}
