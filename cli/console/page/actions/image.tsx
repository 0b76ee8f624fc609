/** Changes the image of a service. */

import { useState } from 'preact/hooks';
import { imageNameFault } from '../../../../protocol/base/formats/image-name.ts';
import { Field } from '../parts/index.ts';
import { updateService } from './backup-first.tsx';
import { type ActionProps, ConfirmChange, useChange } from './change.tsx';
import { runRelease } from './outcomes.ts';

export function ChangeImage({ service, onClose }: ActionProps) {
  const change = useChange(service);
  const { id, name, version } = change.read;
  const [text, setText] = useState(service.image);
  const image = text.trim();
  // The dry run asks a registry, which must not get half-typed names.
  const [entered, setEntered] = useState(image);
  const fault = image === '' ? 'Enter the name of an image, such as nginx:1.31.' : imageNameFault(image);
  const body = { image, version };
  return (
    <ConfirmChange
      change={change}
      route="POST /services/:service/update/plan"
      body={fault || entered !== image ? null : body}
      title={`Change the image of ${name}`}
      verb="Update"
      command={['shoal', 'update', name, '--image', image]}
      run={(query) => runRelease(id, `Update ${name} to ${image}`, () => updateService(id, body, query))}
      onClose={onClose}
    >
      <Field
        label="Image"
        hint={
          fault ??
          `Press Enter to check the image. Currently ${change.read.image}. The next deploy resets it to the image in the compose file.`
        }
      >
        <input
          class="mono"
          value={text}
          spellcheck={false}
          autocapitalize="off"
          aria-invalid={fault !== null}
          onInput={(event) => setText(event.currentTarget.value)}
          onBlur={() => setEntered(image)}
          onKeyDown={({ key }) => key === 'Enter' && setEntered(image)}
        />
      </Field>
    </ConfirmChange>
  );
}
