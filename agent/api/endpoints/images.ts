/** Endpoints that receive locally built images, so that the hosts can run them. */
import { z } from 'zod';
import type { ExecSession } from '../../engine/engine.ts';
import { firstLineOf } from '../../error-text.ts';
import { takeImage } from '../../images/take.ts';
import { readBody } from '../body.ts';
import { ApiError, type Handlers, memberOf, type Request } from '../handler.ts';

export const images = {
  'GET /images/:image': async (request) => {
    const { engine } = memberOf(request);
    const isHere = await engine.hasImage(request.params['image'] ?? '').catch((error) => {
      throw new ApiError('NOT_RUNNING', firstLineOf(error));
    });
    return { data: { isHere, chains: isHere ? [] : await engine.layerChains() } };
  },
} satisfies Partial<Handlers>;

const wanted = z.strictObject({ image: z.string().min(1) });

export async function beginImageData(request: Request): Promise<ExecSession> {
  const { image } = readBody(wanted, request.body);
  return takeImage(memberOf(request).engine, image, false);
}
