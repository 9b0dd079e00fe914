import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { changedFiles } from './changed-files.ts'

/** A repository with one commit for each set of files. A file without a text is deleted. */
function repository(...commits) {
  const root = mkdtempSync(join(tmpdir(), 'warren-changed-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const git = (...args) => execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@b', ...args], { cwd: root })
  git('init', '--quiet')
  for (const files of commits) {
    for (const [name, text] of Object.entries(files)) {
      if (text === undefined) rmSync(join(root, name))
      else writeFileSync(join(root, name), text)
    }
    git('add', '--all')
    git('commit', '--quiet', '--no-gpg-sign', '--message', 'change')
  }
  return { root, git }
}

const manifest = (version) => ({ 'package.json': JSON.stringify({ version }) })

test.each([
  ['0.8.0', '0.9.0-dev'],
  ['0.9.0-dev', '0.9.0'],
])('a file in which only the version has changed from %s to %s does not count', (from, to) => {
  const { root } = repository(
    { ...manifest(from), chart: `${from}\n`, lock: `${from}\nws 8.1\n`, removed: from },
    { ...manifest(to), chart: `${to}\n`, lock: `${to}\nws 8.2\n`, removed: undefined, added: to },
  )
  expect(changedFiles(root, 'HEAD~')).toEqual([
    { path: 'added', isDeleted: false },
    { path: 'lock', isDeleted: false },
    { path: 'removed', isDeleted: true },
  ])
})

test('a branch is compared with its merge base, and a young history counts as one change', () => {
  const { root, git } = repository(manifest('0.9.0'), { one: '1' }, { two: '2' })
  const paths = () => changedFiles(root).map(({ path }) => path)
  expect(paths()).toEqual(['one', 'package.json', 'two'])
  git('update-ref', 'refs/remotes/origin/main', 'HEAD~')
  expect(paths()).toEqual(['two'])
})
