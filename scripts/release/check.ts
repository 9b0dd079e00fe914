// Fails if a commit other than a release reports the version of a release. It runs in CI, because it needs the history.
import { resolve } from 'node:path'
import { versionProblem } from './release-commit.ts'

const problem = versionProblem(resolve(import.meta.dirname, '../..'))
if (problem !== undefined) {
  console.error(problem)
  process.exitCode = 1
}
