/**
 * The `docker` program in memory. An image holds the file `code` of its context, and gets a new id unless the
 * cache has it.
 */
import { hash } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';

/** `remote` loads its result only with `--load`, and `lossy` never does. */
export type BuilderKind = 'classic' | 'buildx' | 'remote' | 'lossy';

export class FakeDocker {
  kind: BuilderKind = 'buildx';
  readonly tags = new Map<string, string>();
  readonly cache = new Map<string, string>();
  readonly images = new Map<string, { code: string; Created: string; Config: object }>();
  readonly builds: { args: string[]; env: object }[] = [];
  /** the ids that a registry has, under whichever tag; they serve as digests too */
  readonly pushed = new Set<string>();
  /** the ids that a registry has, by their tags there */
  readonly registry = new Map<string, string>();
  private ticks = 0;

  now = (): string => new Date(++this.ticks * 1000).toISOString();

  build(args: string[], env = {}): void {
    const valuesOf = (flag: string) => args.filter((_, at) => args[at - 1] === flag);
    const unknown = args.find((word) => ['--load', '--secret'].includes(word));
    if (this.kind === 'classic' && unknown) throw new Error(`unknown flag: ${unknown}`);
    if (args.includes('--help')) return;
    this.builds.push({ args, env });
    const bases = valuesOf('--build-context').map((pair) => this.find(pair.split('://')[1]!).code);
    const code = bases.join() + readFileSync(join(args.at(-1)!, 'code'), 'utf8');
    const key = [code, valuesOf('--label')].join();
    if (!this.cache.has(key) || args.includes('--no-cache')) {
      const Created = this.now();
      const id = `sha256:${hash('sha256', Created)}`;
      const Labels = Object.fromEntries(valuesOf('--label').map((pair) => pair.split('=')));
      this.images.set(id, { code, Created, Config: { Labels } });
      this.cache.set(key, id);
    }
    if (this.kind === 'lossy' || (this.kind === 'remote' && !args.includes('--load'))) return;
    for (const tag of valuesOf('--tag')) this.tags.set(tag, this.cache.get(key)!);
  }

  private find(name: string) {
    const Id = this.tags.get(name);
    if (!Id) throw new Error(`No such image: ${name}`);
    const RepoDigests = this.pushed.has(Id) ? [`app@${Id}`] : [];
    const RepoTags = [...this.tags.keys()].filter((tag) => this.tags.get(tag) === Id);
    return { Id, RepoTags, RepoDigests, ...this.images.get(Id)! };
  }

  private run(args: string[], env: object): string {
    const name = args.at(-1)!;
    if (args[1] === 'inspect') return JSON.stringify([this.find(name)]);
    if (args[0] === 'build') this.build(args, env);
    else if (args[0] === 'tag') this.tags.set(name, args[1]!);
    else if (args[0] === 'rmi') this.tags.delete(name);
    else if (args[0] === 'pull' && this.registry.has(name)) this.tags.set(name, this.registry.get(name)!);
    else if (args[0] !== 'pull' || !this.pushed.has(name.split('@')[1]!)) throw new Error('denied');
    return '';
  }

  spawn(args: string[], env: object) {
    const streams = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() };
    const child = Object.assign(new EventEmitter(), streams);
    let code = 0;
    try {
      child.stdout.end(this.run(args, env));
    } catch (error) {
      child.stderr.end(`${error}\n`);
      code = 1;
    }
    setImmediate(() => child.emit('close', code));
    return child;
  }
}
