/**
 * `shoal compose config`: checks the local files and prints them as one, in the form of `shoal stack config`.
 * It needs no agent.
 */

import { Option } from 'commander';
import { tellFileNotes } from '../../actions/deploy/file-notes.ts';
import { badRequest } from '../../base/failure.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import type { Project } from './project.ts';
import { type Subcommand, showLines } from './subcommand.ts';

interface Options {
  quiet?: boolean;
  services?: boolean;
  profiles?: boolean;
  images?: boolean;
  format?: 'yaml' | 'json';
}

async function print(context: Context, project: Project, options: Options): Promise<void> {
  if (options.services) return showLines(context, project.active());
  if (options.profiles) {
    const profiles = new Set([...project.outline().services.values()].flat());
    return showLines(context, [...profiles].sort());
  }
  const { services, builds, files, notes, merged, json } = await project.load();
  tellFileNotes(context, notes);
  if (options.quiet) return;
  if (options.images)
    return showLines(
      context,
      services.map(({ TaskTemplate }) => TaskTemplate.ContainerSpec.Image),
    );
  const isJson = options.format === 'json';
  const text = isJson ? json() : merged(services);
  if (text === null)
    throw badRequest(
      'the files are valid, but shoal cannot write them as one file that gives the same services',
    );
  if (!isJson && (builds.length > 0 || files.length > 0))
    context.tell(
      'note: this file has no `build` keys, and refers to the configs and secrets that the mesh stores: deploy your own files to send changes',
    );
  if (context.json) sayJson(context, { data: { text } });
  else context.say(text.replace(/\n$/, ''));
}

export const config: Subcommand = {
  summary: 'check the compose files, and print them merged and with their variables filled in',
  refused: {
    '-o, --output': 'redirect the output with > FILE',
    '--volumes, --networks, --models': '`shoal compose config` prints the whole file',
    '--environment, --variables, --no-interpolate, --no-env-resolution, --no-path-resolution, --no-normalize, --no-consistency':
      'shoal prints only the checked and resolved file',
    '--hash': '`shoal deploy --dry-run` shows which services would change',
    '--resolve-image-digests, --lock-image-digests':
      'a deploy pins each tag to a digest, which `shoal inspect SERVICE` shows',
  },
  define(command, act) {
    command
      .option('-q, --quiet', 'only check the files')
      .addOption(new Option('--format <format>', "json has Compose's long form").choices(['yaml', 'json']))
      .option('--services', 'print only the names of the active services')
      .option('--profiles', 'print only the names of the profiles')
      .option('--images', 'print only the names of the images')
      .action((options: Options) => act((context, project) => print(context, project, options)));
  },
};
