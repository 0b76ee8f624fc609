// An operator changes the secret of the app.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'stack',
  play({ shoal, stack, fresh, folder }) {
    const file = join(folder, `token-${fresh}`);
    writeFileSync(file, fresh);
    return shoal(`secret set ${stack}_token ${file}`, { claims: { [`token:${stack}`]: fresh } });
  },
} satisfies Step;
