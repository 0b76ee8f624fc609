/** Changes the image of a service. */

import { useState } from 'preact/hooks';
import { imageNameFault, withoutDigest } from '../../../../protocol/base/formats/image-name.ts';
import { Confirm, Field } from '../parts/index.ts';
import { updateService } from './backup-first.tsx';
import { type ActionProps, Effects, isDisruptive, useChange } from './change.tsx';
import { releaseEffects } from './effects.ts';
import { runRelease } from './outcomes.ts';

export function ChangeImage({ service, onClose }: ActionProps) {
  const change = useChange(service);
  const { id, name, version } = change.read;
  const [text, setText] = useState(service.image);
  const image = text.trim();
  const fault = image === '' ? 'Enter the name of an image, such as nginx:1.31.' : imageNameFault(image);
  // An update that leads back to a former version follows `rollback_config`.
  const former = change.history.data?.find(
    ({ details, ...one }) =>
      withoutDigest(one.image) === image && details?.fromNow.map(({ key }) => key).join() === 'image',
  );
  const how = former?.details?.replacement ?? change.update;
  const effects = how && releaseEffects(change.subject, how);
  const run = () => runRelease(id, `Update ${name} to ${image}`, () => updateService(id, { image, version }));
  return (
    <Confirm
      title={`Change the image of ${name}`}
      verb="Update"
      command={['shoal', 'update', name, '--image', image]}
      run={run}
      onClose={onClose}
      isReady={!fault && effects !== undefined}
      isDanger={isDisruptive(effects)}
    >
      <Field
        label="Image"
        hint={
          fault ??
          `Currently ${change.read.image}. The next deploy resets it to the image in the compose file.`
        }
      >
        <input
          class="mono"
          value={text}
          spellcheck={false}
          autocapitalize="off"
          aria-invalid={fault !== null}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </Field>
      <Effects change={change} effects={effects} />
    </Confirm>
  );
}
