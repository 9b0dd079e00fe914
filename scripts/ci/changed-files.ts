// Finds the files whose change selects the merge checks.
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface ChangedFile {
  readonly path: string
  readonly isDeleted: boolean
}

/** A clone of main does not show which commits were pushed together, so those of this period count as one change. */
export const CHANGE_HOURS = 4
/** Far above the size of the lock file, and of a list of all files. */
const OUTPUT_BYTES_MAX = 64 * 1024 * 1024

/**
 * Compares the working tree in `root` with `base`, or by default with the start of the current change. A file in which
 * only Warren's version differs does not count, because a new version is written to every manifest and to the chart.
 */
export function changedFiles(root: string, base: string = defaultBase(root)): ChangedFile[] {
  const paths = base === '' ? lines(git(root, 'ls-files')) : changedPaths(root, base)
  return paths.map((path) => ({ path, isDeleted: !existsSync(join(root, path)) }))
}

function changedPaths(root: string, base: string): string[] {
  const diff = (...options: string[]): string[] =>
    lines(git(root, 'diff', '--name-only', '--no-renames', ...options, base, '--'))
  const before = (path: string): string => git(root, 'show', `${base}:${path}`)
  const now = (path: string): string => readFileSync(join(root, path), 'utf8')

  // The longer version comes first, because 0.9.0-dev contains 0.9.0.
  const versions = [before, now].map((read): string => JSON.parse(read('package.json')).version)
  const [longer = '', shorter = ''] = versions.toSorted((one, other) => other.length - one.length)
  if (longer === shorter) return diff()

  const withoutVersion = (text: string): string => text.replaceAll(longer, shorter)
  const candidates = diff('--diff-filter=M', `-S${longer}`)
  const unchanged = new Set(candidates.filter((path) => withoutVersion(before(path)) === withoutVersion(now(path))))
  return diff().filter((path) => !unchanged.has(path))
}

/** Returns an empty text if the whole history counts as the change. */
function defaultBase(root: string): string {
  const ask = (...args: string[]): string => git(root, ...args).trim()
  const hasUpstream = ask('for-each-ref', 'refs/remotes/origin/main') !== ''
  const mergeBase = ask('merge-base', 'HEAD', hasUpstream ? 'origin/main' : 'HEAD')
  if (mergeBase !== ask('rev-parse', 'HEAD')) return mergeBase
  const sinceSeconds = Number(ask('log', '-1', '--format=%ct')) - CHANGE_HOURS * 3600
  return ask('rev-list', '-1', `--min-age=${sinceSeconds}`, 'HEAD')
}

function lines(text: string): string[] {
  return text.split('\n').filter((line) => line !== '')
}

function git(root: string, ...args: string[]): string {
  return execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: OUTPUT_BYTES_MAX })
}
