/** Says how old the view is, which hosts do not answer, and what happens while no host answers. */
import { durationText } from '../../../../protocol/base/text/duration-text.ts';
import { freshness, link, mesh } from '../connection/index.ts';
import { Age, Empty, hostTone, Loading, listed, Notice, now, Sentence, State } from '../parts/index.ts';
import { downSinceMs, hasView, isChangingHost } from './view.ts';

function withState(name: string): string {
  const host = mesh.value?.hosts.find((one) => one.name === name && one.state !== 'left');
  return `${name} ${host && host.state !== 'alive' ? hostTone(host)[1] : 'is not responding'}`;
}

export function ViewAge() {
  const { status, host, isReadOnly, user } = link.value;
  const silent = freshness.value?.silent ?? [];
  if (status === 'connecting') return <div class="view-age" />;
  if (status !== 'up')
    return (
      <div class="view-age">
        {isChangingHost.value ? (
          <State tone="busy">Switching host</State>
        ) : (
          <State tone="bad">Not connected</State>
        )}
        {hasView.value && <span class="muted">{durationText(now.value - downSinceMs.value)} old</span>}
      </div>
    );
  return (
    <div class="view-age">
      {user && <span class="muted">{`${user.name} (${user.role})`}</span>}
      {isReadOnly && <span class="muted">Read-only</span>}
      {silent.length > 0 && (
        <span title={listed(silent, 20)}>
          <State tone="warn">
            {silent.length > 2
              ? `${silent.length} hosts are not responding`
              : silent.map(withState).join(', ')}
          </State>
        </span>
      )}
      <span class="live" title={`The view comes from ${host}, and is at most 2 s old`}>
        Live <span class="muted">from {host}</span>
      </span>
    </div>
  );
}

export function LinkNotice() {
  const { status, reason } = link.value;
  const why = <Sentence text={reason ?? ''} />;
  if (status === 'up' || status === 'connecting') return hasView.value ? null : <Loading />;
  if (!hasView.value)
    return (
      <div class="card">
        <h1 class="unseen">Not connected</h1>
        <Empty
          title={
            status === 'refused'
              ? 'This tab is not authorized to use the console'
              : 'No host is responding. This page retries automatically.'
          }
        >
          {why}
        </Empty>
      </div>
    );
  if (isChangingHost.value) return null;
  return (
    <Notice tone="bad">
      <strong>
        This view is from{' '}
        <span aria-live="off">
          <Age at={downSinceMs.value} />
        </span>
        , and may be out of date.
      </strong>{' '}
      {why}
    </Notice>
  );
}
