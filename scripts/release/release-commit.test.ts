import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { versionProblem } from './release-commit.ts'

const RELEASE = { subject: 'Release 1.0.0', version: '1.0.0' }
const SETTINGS = ['user.name=Test', 'user.email=test@example.com', 'commit.gpgsign=false', 'maintenance.auto=false']

function problemAfter(commits) {
  const root = mkdtempSync(join(tmpdir(), 'warren-release-'))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  const git = (...args) => execFileSync('git', [...SETTINGS.flatMap((one) => ['-c', one]), ...args], { cwd: root })

  git('init', '--quiet')
  for (const { subject, ...manifest } of commits) {
    writeFileSync(join(root, 'package.json'), JSON.stringify(manifest))
    git('add', 'package.json')
    git('commit', '--quiet', '--allow-empty', '--message', subject)
  }
  return versionProblem(root)
}

test.each([
  ['a release', [RELEASE]],
  ['a merge with the files of the release', [RELEASE, { ...RELEASE, subject: 'Merge Release 1.0.0' }]],
  ['a development version', [RELEASE, { subject: 'Begin the next version', version: '1.1.0-dev' }]],
])('%s passes', (_, commits) => {
  expect(problemAfter(commits)).toBeUndefined()
})

test.each([
  ['a version without a release', [{ ...RELEASE, subject: 'Raise the version' }]],
  ['a change after the release', [RELEASE, { ...RELEASE, subject: 'Fix a bug', description: 'fixed' }]],
])('%s fails', (_, commits) => {
  expect(problemAfter(commits)).toContain('Only one commit')
})

test.each(['Release 1.0.0 follow-up', 'Release 1.0.0'])('a later commit with the subject %s fails', (subject) => {
  const followUp = { subject, version: '1.1.0-dev' }
  expect(problemAfter([RELEASE, followUp])).toContain('would be mistaken')
})
