/** The endpoints that compare the client's sources of bind mounts with the hosts', before a deploy. */

import { stat } from 'node:fs/promises';
import { z } from 'zod';
import type { ClientBindSource } from '../../../../protocol/base/contract/local-files.ts';
import { isPathWithin } from '../../../../protocol/base/formats/folder.ts';
import { fileIdentity } from '../../../../protocol/base/formats/local-files.ts';
import { restrictedUser } from '../../../../protocol/base/formats/rights.ts';
import { directMountStatus } from '../../../../protocol/control/commands/deploy/live-folders.ts';
import {
  type AbsentPath,
  type ComparedLocalFile,
  checkLocalFiles,
} from '../../../../protocol/control/commands/deploy/local-files.ts';
import { isVolumeName } from '../../../../protocol/rows/records/volume.ts';
import { answeredOnly, hostsNotLeft } from '../../../between/calls/ask-hosts.ts';
import { existingPathsCall } from '../../../data/volumes/call-files.ts';
import { askVolumes, type VolumeContext } from '../../../data/volumes/call-volumes.ts';
import { gatherVolumeFindings } from '../../../data/volumes/find.ts';
import { canMountDirectly, hasEscapingSymlink } from '../../../drivers/files/project-path.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { deployBodyShape, projectFolderShape } from '../../../features/inputs/deploy-body.ts';
import { decodeFileInput } from '../../../features/inputs/file-input.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiHandlers, authorize, memberOf, readState } from '../../requests/handler.ts';

const LOOK_MS = 2_000;

const localFile = z.strictObject({
  path: z.string().startsWith('/'),
  written: z.string(),
  isFile: z.boolean(),
  isOfProject: z.boolean(),
  inode: z.string(),
  builtInto: z.array(z.string()).optional(),
});
const localBody = deployBodyShape
  .required({ stack: true })
  .extend({ local: z.array(localFile), required: z.array(z.string().startsWith('/')).default([]) });
const foldersBody = z.strictObject({ folders: z.array(projectFolderShape) });

const isHere = async ({ path, inode }: Pick<ClientBindSource, 'path' | 'inode'>): Promise<boolean> =>
  (await stat(path).then(fileIdentity, () => null)) === inode;

export const bindSourceEndpoints = {
  'POST /deploy/local-files': async (request) => {
    const { local: named, required, files = [], ...rest } = validateBody(localBody, request.body);
    const wanted = authorize(request, {
      command: 'deploy' as const,
      ...rest,
      files: files.map(decodeFileInput),
    });
    // Hosts refuse the whole question if one path is too long for it.
    const valid = named.filter(({ path }) => isVolumeName(path));
    // The answer tells which paths exist on the hosts, so a deployer may ask only about granted folders.
    const granted = restrictedUser(request.caller.user)?.mounts;
    const local = valid.filter(({ path }) => granted?.includes(path) ?? true);
    const paths = required.filter((path) => isVolumeName(path) && (granted?.includes(path) ?? true));
    if (local.length + paths.length === 0) return { data: { notes: [] } };
    const member = memberOf(request);
    const [volumes, whole, inner, absent] = await Promise.all([
      gatherVolumeFindings(member, wanted),
      compare(member, local),
      compareInside(member, granted ?? [], valid),
      findAbsent(member, paths),
    ]);
    const compared = [...whole, ...inner];
    const notes = orFail(
      readState(request, (state) => checkLocalFiles(state, { ...wanted, volumes }, compared, absent)),
    );
    return { data: { notes } };
  },
  'POST /deploy/live-folders': async (request) => {
    const { folders } = validateBody(foldersBody, request.body);
    if (request.caller.right !== 'admin') return { data: [] };
    const found = await Promise.all(folders.map(isHere));
    const here = folders.filter((_, at) => found[at]);
    const engine = readState(request, ({ local }) => local.engine) ?? {};
    const data = here.map((folder) => ({
      ...readState(request, (state) => directMountStatus(state, folder)),
      needsCopy: !canMountDirectly(folder.path, engine) || hasEscapingSymlink(folder.path),
    }));
    return { data };
  },
} satisfies Partial<ApiHandlers<VolumeContext>>;

async function findAbsent(member: VolumeContext, paths: string[]): Promise<AbsentPath[]> {
  if (paths.length === 0) return [];
  const answers = answeredOnly(await askVolumes(member, hostsNotLeft(member), LOOK_MS, paths));
  return paths.map((path) => {
    const lacking = answers.flatMap(({ host, answer }) =>
      answer.some(({ name }) => name === path) ? [] : host,
    );
    return { path, lacking };
  });
}

/** Compares the files that lie inside a deployer's folders. */
async function compareInside(
  member: VolumeContext,
  folders: string[],
  local: readonly ClientBindSource[],
): Promise<ComparedLocalFile[]> {
  const files = local.filter(
    ({ path, isFile }) =>
      isFile && !folders.includes(path) && folders.some((folder) => isPathWithin(path, folder)),
  );
  if (files.length === 0) return [];
  const paths = files.map(({ path }) => path);
  const asked = await existingPathsCall.ask(member, hostsNotLeft(member), LOOK_MS, { folders, paths });
  return files.map((file) => ({
    ...file,
    filled: asked.flatMap((one) => ('answer' in one && one.answer.includes(file.path) ? one.host : [])),
    empty: [],
    silent: asked.flatMap((one) => ('reason' in one ? one.host : [])),
    isHere: false,
  }));
}

async function compare(
  member: VolumeContext,
  local: readonly ClientBindSource[],
): Promise<ComparedLocalFile[]> {
  const paths = local.map(({ path }) => path);
  const asked = await askVolumes(member, hostsNotLeft(member), LOOK_MS, paths);
  const hostsWith = (path: string, isEmpty: boolean) =>
    asked.flatMap((one) =>
      'answer' in one && one.answer.some((found) => found.name === path && Boolean(found.isEmpty) === isEmpty)
        ? one.host
        : [],
    );
  return Promise.all(
    local.map(async (file) => ({
      ...file,
      filled: hostsWith(file.path, false),
      empty: hostsWith(file.path, true),
      silent: asked.flatMap((one) => ('reason' in one ? one.host : [])),
      isHere: await isHere(file),
    })),
  );
}
