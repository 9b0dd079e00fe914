// What the builders of a release's files share.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'

export const ROOT = resolve(import.meta.dirname, '../../..')
/** Node's name of each architecture, and Debian's. */
export const ARCHITECTURES = { x64: 'amd64', arm64: 'arm64' } as const
export type Architecture = keyof typeof ARCHITECTURES

export interface Build {
  readonly version: string
  /** The time of the commit. Packed files get it in place of the time of the build. */
  readonly epochSeconds: string
  /** The folder for intermediate files. */
  readonly work: string
  /** The folder with the bundled programs and the console. */
  readonly dist: string
  /** The folder for the finished files. */
  readonly out: string
  /** Saves time with little or no compression. */
  readonly isFast: boolean
}

export interface LockedPackage {
  readonly version: string
  readonly integrity: string
  readonly license?: string
}

/** Bundles the programs. The clone's own dist/ stays as it is, because tests may be using it. */
export function startBuild(out: string, isFast: boolean): Build {
  // The source maps name the sources relative to the bundle, so its folder has a fixed depth within the clone.
  mkdirSync(join(ROOT, '.warren'), { recursive: true })
  const work = mkdtempSync(join(ROOT, '.warren/package-'))
  process.once('exit', () => rmSync(work, { recursive: true, force: true }))

  const { version } = readJson<{ version: string }>(join(ROOT, 'package.json'))
  const epochSeconds = process.env['SOURCE_DATE_EPOCH'] || run('git', ['log', '-1', '--format=%ct']).trim()
  const dist = join(work, 'dist')
  // Without the bundler, the script fails only when it runs for `npm pack`.
  run(process.execPath, ['scripts/package/build.js', dist], { npm_command: 'pack' })
  return { version, epochSeconds, work, dist, out, isFast }
}

/** Runs a program in the clone, and returns its standard output. */
export function run(program: string, args: readonly string[], variables: NodeJS.ProcessEnv = {}): string {
  const env = { ...process.env, npm_config_prefer_offline: 'true', ...variables }
  return execFileSync(program, args, { cwd: ROOT, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] })
}

export function readJson<Content>(file: string): Content {
  return JSON.parse(readFileSync(file, 'utf8')) as Content
}

export function writeFile(file: string, text: string, mode = 0o644): void {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text, { mode })
}

/** `path` is a key of package-lock.json, such as `node_modules/preact`. */
export function lockedPackage(path: string): LockedPackage {
  const { packages } = readJson<{ packages: Record<string, LockedPackage> }>(join(ROOT, 'package-lock.json'))
  const locked = packages[path]
  if (locked === undefined) throw new Error(`package-lock.json has no ${path}`)
  return locked
}

/** Makes the modes independent of the builder's umask. */
export function normaliseModes(folder: string): void {
  run('chmod', ['-R', 'u=rwX,go=rX,a-s', folder])
}

/** Packs `folder` under its own name, as `name` among the finished files. */
export function packFolder({ epochSeconds, out, isFast }: Build, folder: string, name: string): void {
  normaliseModes(folder)
  const fixed = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner', `--mtime=@${epochSeconds}`]
  const gzip = `--use-compress-program=gzip ${isFast ? '-1' : '-6'}`
  run('tar', [...fixed, gzip, '--hard-dereference', '-cf', join(out, name), '-C', dirname(folder), basename(folder)])
}
