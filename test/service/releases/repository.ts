// The git repository from which a machine clones Warren.
import { execFileSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { commitOf } from '@warren/testkit/stored-data'
import { ROOT } from '../../containers/programs.ts'

/** Version 0.3.0, the last one whose service had no console and no sandbox. */
const RELEASED_COMMIT = commitOf('0.3.0')

/** Creates the tags `released` and `current`. The latter has the tracked files of this checkout, even uncommitted ones. */
export function makeRepository(repository: string): void {
  git(ROOT, 'init', '--quiet', '--bare', repository)
  // Otherwise a commit can start a background repack, which removes files while a machine's clone copies them.
  git(ROOT, '--git-dir', repository, 'config', 'maintenance.auto', 'false')

  const commit = (tag: string, tree: string): void => {
    const place = ['--git-dir', repository, '--work-tree', tree]
    git(tree, ...place, 'add', '--all')
    git(tree, ...place, 'commit', '--quiet', '--allow-empty', '--message', 'A release')
    git(tree, ...place, 'tag', '--no-sign', tag)
  }
  const extract = (revision: string): string => {
    const tree = mkdtempSync(`${repository}.tree-`)
    git(ROOT, 'archive', '--output', `${tree}.tar`, revision)
    execFileSync('tar', ['--touch', '-xf', `${tree}.tar`, '-C', tree])
    return tree
  }

  commit('released', extract(RELEASED_COMMIT))
  git(ROOT, 'status') // Refreshes the index, because `stash create` fails on a file that was only touched.
  // `stash create` makes a commit of the changes, if there are any, and leaves the checkout as it is.
  commit('current', extract(git(ROOT, 'stash', 'create') || 'HEAD'))
}

function git(cwd: string, ...args: string[]): string {
  const settings = ['user.name=Test', 'user.email=test@localhost', 'commit.gpgsign=false', 'core.compression=1']
  return execFileSync('git', [...settings.flatMap((one) => ['-c', one]), ...args], { cwd, encoding: 'utf8' }).trim()
}
