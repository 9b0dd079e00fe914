// The git repository from which the machines clone Warren.
import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { commitOf } from '@warren/testkit/stored-data'
import { ROOT } from '../containers/programs.ts'

/** Version 0.3.0, the last one whose service had no console and no sandbox. */
const RELEASED_COMMIT = commitOf('0.3.0')
/** The commit `next` adds this text to the console's page and to the unit. */
export const NEXT_MARK = 'next release'

export interface Commits {
  readonly released: string
  /** The tracked files of this checkout, including changes that are not committed. */
  readonly current: string
  readonly next: string
}

export function makeRepository(repository: string): Commits {
  git(ROOT, 'init', '--quiet', '--bare', repository)
  // Otherwise a commit can start a background repack, which removes files while a machine's clone copies them.
  git(ROOT, '--git-dir', repository, 'config', 'maintenance.auto', 'false')

  const commit = (tree: string): string => {
    const place = ['--git-dir', repository, '--work-tree', tree]
    git(tree, ...place, 'add', '--all')
    git(tree, ...place, 'commit', '--quiet', '--allow-empty', '--message', 'A release')
    return git(tree, ...place, 'rev-parse', 'HEAD')
  }
  const extract = (revision: string): string => {
    const tree = mkdtempSync(`${repository}.tree-`)
    git(ROOT, 'archive', '--output', `${tree}.tar`, revision)
    execFileSync('tar', ['--touch', '-xf', `${tree}.tar`, '-C', tree])
    return tree
  }

  const released = commit(extract(RELEASED_COMMIT))
  git(ROOT, 'status') // Refreshes the index, because `stash create` fails on a file that was only touched.
  // `stash create` makes a commit of the changes, if there are any, and leaves the checkout as it is.
  const tree = extract(git(ROOT, 'stash', 'create') || 'HEAD')
  const current = commit(tree)
  appendFileSync(join(tree, 'packages/console/src/browser/index.html'), `<!-- ${NEXT_MARK} -->\n`)
  appendFileSync(join(tree, 'deploy/warren.service'), `[Unit]\nDescription=${NEXT_MARK}\n`)
  return { released, current, next: commit(tree) }
}

function git(cwd: string, ...args: string[]): string {
  const settings = ['user.name=Test', 'user.email=test@localhost', 'commit.gpgsign=false', 'core.compression=1']
  return execFileSync('git', [...settings.flatMap((one) => ['-c', one]), ...args], { cwd, encoding: 'utf8' }).trim()
}
