/** The versions of a service, each with what it changed. */

import type { ServiceInfo, ServiceVersionInfo } from '../../../../../protocol/base/contract/api.ts';
import { imageWithShortDigest } from '../../../../../protocol/base/formats/image-name.ts';
import { shipperText } from '../../../../base/words/shipment.ts';
import { RestoreCommand } from '../../actions/backup-first.tsx';
import { useVersions } from '../../actions/change.tsx';
import { Differences } from '../../actions/differences.tsx';
import { mesh } from '../../connection/index.ts';
import { Age, Button, count, DeployState, Failed, Loading, Section, Shipment } from '../../parts/index.ts';

interface VersionsProps {
  service: ServiceInfo;
  onRollback: (to: number) => void;
}

export function Versions({ service, onRollback }: VersionsProps) {
  const { data, error, reload } = useVersions(service);
  if (error) return <Failed error={error} retry={reload} />;
  if (!data) return <Loading />;
  return (
    <Section title="Versions" note="The last ten are kept. Scaling does not create a version">
      <ol class="versions">
        {data.map((version) => (
          <Version key={version.number} version={version} service={service} onRollback={onRollback} />
        ))}
      </ol>
    </Section>
  );
}

function Version({ version, service, onRollback }: VersionsProps & { version: ServiceVersionInfo }) {
  const { number, at, image, changes, current, returnsTo, details } = version;
  const shipper = shipperText(version);
  const running = mesh.value?.tasks.filter(
    (task) => task.serviceId === service.id && task.version === number && task.state === 'running',
  );
  const differences = details?.differences ?? [];
  return (
    <li>
      <div class="version-head">
        <div class="row">
          <h3>Version {number}</h3>
          {current && <span class="version-current">current</span>}
          <DeployState shipped={version} />
        </div>
        <code class="service-text">{imageWithShortDigest(image)}</code>
        <span class="muted service-text">
          {at && <Age at={at} />}
          {shipper && ` · ${shipper}`}
          {returnsTo !== undefined && ` · back to version ${returnsTo}, now numbered ${number}`}
          {running?.length ? ` · ${count(running.length, 'running task')}` : ''}
        </span>
      </div>
      <div class="version-body">
        <Shipment shipped={version} />
        <Differences differences={differences} />
        {differences.length === 0 && (
          <p class="muted">
            {changes.join('; ') ||
              (number === 1 ? 'The first version' : 'No previous version to compare with')}
          </p>
        )}
        <RestoreCommand restore={version.restore} />
      </div>
      {!current && (
        <Button changes aria-label={`Roll back to version ${number}`} onClick={() => onRollback(number)}>
          Roll back
        </Button>
      )}
    </li>
  );
}
