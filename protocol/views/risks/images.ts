/** Services with data that lag behind their tag, or whose deploy would be refused once it moves (rule N4). */

import { isOfficialImage } from '../../base/formats/image-name.ts';
import { PULL_POLICY_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { newerImageCheckOf, newerImageOf, serviceTagOf } from '../../model/services/newer-image.ts';
import type { Service } from '../../model/services/read.ts';
import { pinnedServicesWithData } from '../queries/moved-tags.ts';

export const newerImageRisk = {
  subjects: (state: State, services: readonly Service[]): string[] =>
    pinnedServicesWithData(state, services)
      .filter((one) => newerImageOf(state, one) ?? newerImageCheckOf(state, one)?.hasNewer)
      .map(({ name }) => name),
  text: (services: string): string => `there is a newer image for ${services}, which may have security fixes`,
  fix: 'shoal deploy --pull always',
};

export const noPullPolicyRisk = {
  subjects: (state: State, services: readonly Service[]): string[] =>
    pinnedServicesWithData(state, services)
      .filter((one) => one.stack !== null)
      .filter((one) => !one.spec.Labels?.[PULL_POLICY_LABEL] && !isOfficialImage(serviceTagOf(one)))
      .filter((one) => newerImageCheckOf(state, one)?.needsLogin === false)
      .map(({ name }) => name),
  text: (services: string): string =>
    `a deploy is refused once the tag of ${services} points to a new image, since that could upgrade data unasked`,
  fix: 'pull_policy: always to follow the tag, or pull_policy: missing to keep the image',
};
