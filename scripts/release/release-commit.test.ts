import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { newestRelease, versionProblem } from './release-commit.ts'

const RELEASE = { subject: 'Release 1.0.0', version: '1.0.0' }
const SETTINGS = ['user.name=Test', 'user.email=test@example.com', 'commit.gpgsign=false', 'maintenance.auto=false']
const NEXT = { subject: 'Begin the next version', version: '1.1.0-dev' }

const problemAfter = (commits) => versionProblem(repositoryWith(commits).root)

function repositoryWith(commits, { hasBuilder = true } = {}) {
  const root = mkdtempSync(join(tmpdir(), 'warren-release-'))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  const git = (...args) => execFileSync('git', [...SETTINGS.flatMap((one) => ['-c', one]), ...args], { cwd: root })

  git('init', '--quiet')
  mkdirSync(join(root, 'scripts/release/files'), { recursive: true })
  if (hasBuilder) writeFileSync(join(root, 'scripts/release/files/main.ts'), '')
  for (const { subject, ...manifest } of commits) {
    writeFileSync(join(root, 'package.json'), JSON.stringify(manifest))
    git('add', '--all')
    git('commit', '--quiet', '--allow-empty', '--message', subject)
  }
  return { root, git }
}

test.each([
  ['a release', [RELEASE]],
  ['a merge with the files of the release', [RELEASE, { ...RELEASE, subject: 'Merge Release 1.0.0' }]],
  ['a development version', [RELEASE, NEXT]],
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

test('the newest release is published, even if later commits were pushed with it', () => {
  const { root, git } = repositoryWith([{ subject: 'Release 0.9.0', version: '0.9.0' }, RELEASE, NEXT])
  expect(newestRelease(root)).toEqual({ version: '1.0.0', commit: String(git('rev-parse', 'HEAD~')).trim() })
})

test('nothing is published without a release that can build its files', () => {
  expect(newestRelease(repositoryWith([NEXT]).root)).toBeUndefined()
  expect(newestRelease(repositoryWith([RELEASE], { hasBuilder: false }).root)).toBeUndefined()
})

test('a release is not published with a development version', () => {
  const { root } = repositoryWith([{ ...RELEASE, version: '1.0.0-dev' }])
  expect(() => newestRelease(root)).toThrow('has the version 1.0.0-dev')
})

/** The first commit is on the main branch, and the others are merged into it. */
function repositoryWithMerge(commits) {
  const { root, git } = repositoryWith([NEXT, ...commits])
  git('branch', 'merged')
  git('reset', '--quiet', '--hard', `HEAD~${commits.length}`)
  git('merge', '--quiet', '--no-ff', '--message', 'Merge a pull request', 'merged')
  return root
}

test('a release that ends a merged branch is published', () => {
  expect(newestRelease(repositoryWithMerge([RELEASE]))?.version).toBe('1.0.0')
})

test('a release that a merged branch has reverted is not published', () => {
  const root = repositoryWithMerge([RELEASE, NEXT])
  expect(() => newestRelease(root)).toThrow('inside a merged branch')
})

test('a subject cannot name another commit as a release', () => {
  const { root } = repositoryWith([{ ...RELEASE, subject: 'Release 1 later\rHEAD Release 1.0.0' }])
  expect(newestRelease(root)).toBeUndefined()
})

test("an existing tag must name the release's commit", () => {
  const { root, git } = repositoryWith([RELEASE, NEXT])
  git('tag', '--no-sign', '--message', 'A tag', 'v1.0.0', 'HEAD~')
  expect(newestRelease(root)?.version).toBe('1.0.0')
  git('tag', '--no-sign', '--force', 'v1.0.0', 'HEAD')
  expect(() => newestRelease(root)).toThrow('does not name the commit')
})
