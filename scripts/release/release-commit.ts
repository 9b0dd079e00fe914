// A release is the commit with the subject `Release VERSION`. Every other commit has a version that ends with `-dev`.
import { execFileSync } from 'node:child_process'

/** Releases without this file cannot build their files. */
const BUILDER = 'scripts/release/files/main.ts'

function gitIn(root: string): (...args: string[]) => string {
  return (...args) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim()
}

/** Returns the newest release in the history, if it can build its files. Throws if it must not be published. */
export function newestRelease(root: string): { version: string; commit: string } | undefined {
  const git = gitIn(root)
  const log = git('log', '--topo-order', '--format=%H %s', '--grep=^Release [0-9]')
  // With the flag `m`, a carriage return within a subject would also begin a line.
  const [, commit, version] = /(?:^|\n)(\w+) Release (\d+\.\d+\.\d+)(?:\n|$)/.exec(log) ?? []
  if (commit === undefined || version === undefined || git('ls-tree', commit, BUILDER) === '') return undefined

  const stated = (JSON.parse(git('show', `${commit}:package.json`)) as { version: string }).version
  if (stated !== version) throw new Error(`The commit "Release ${version}" has the version ${stated}.`)
  // The changes of a pull request show nothing of a commit that a later one of its commits reverts.
  if (!git('log', '--first-parent', '--format=%T').includes(git('rev-parse', `${commit}^{tree}`)))
    throw new Error(`The commit "Release ${version}" is inside a merged branch. This branch has never had its files.`)
  const tag = `v${version}`
  if (git('tag', '--list', tag) !== '' && git('rev-parse', `refs/tags/${tag}^{commit}`) !== commit)
    throw new Error(`The tag ${tag} does not name the commit "Release ${version}", which is ${commit}.`)
  return { version, commit }
}

/** Returns what is wrong with the version of the commit that is checked out in `root`, or undefined. */
export function versionProblem(root: string): string | undefined {
  const git = gitIn(root)

  // The manual finds a release by the beginning of its subject.
  const subjects = git('log', '--format=%s', '--grep=^Release [0-9]')
    .split('\n')
    .filter((line) => /^Release \d/.test(line))
  const ambiguous = subjects.find((line, at) => !/^Release \d+\.\d+\.\d+$/.test(line) || subjects.indexOf(line) < at)
  if (ambiguous !== undefined) return `The subject "${ambiguous}" would be mistaken for that of a release. Reword it.`

  const { version } = JSON.parse(git('show', 'HEAD:package.json')) as { version: string }
  if (version.endsWith('-dev')) return undefined

  // Trees are compared, because the merge commit of a pull request has the release's files under another subject.
  const subject = `Release ${version}`
  const releases = git('log', '--format=%T %s', '--fixed-strings', `--grep=${subject}`)
    .split('\n')
    .filter((line) => line.slice(line.indexOf(' ') + 1) === subject)
  if (releases[0] === `${git('rev-parse', 'HEAD^{tree}')} ${subject}`) return undefined
  return `Only one commit, with the subject "${subject}", may have that version. Set a version that ends with -dev: see "Releasing" in packages/development/contributing.md.`
}
