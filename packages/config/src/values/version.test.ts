import { readFileSync } from 'node:fs'
import { findPackageJSON } from 'node:module'
import { expect, test } from 'vitest'
import { PATTERN_LIBRARY, VERSION } from './version.ts'

function manifestOf(name: string, from: string): Record<string, unknown> {
  const file = findPackageJSON(name, from)
  if (file === undefined) throw new Error(`${name} has no package.json`)
  return JSON.parse(readFileSync(file, 'utf8')) as Record<string, unknown>
}

test('the pattern library that nodes tell each other of is the one that they run', () => {
  const { name, version } = manifestOf('re2js', import.meta.resolve('@warren/model'))
  expect(PATTERN_LIBRARY).toBe(`${name} ${version}`)
})

test('the version is that of the package', () => {
  expect(manifestOf('..', import.meta.url)['version']).toBe(VERSION)
})

test('every package, the lock file and the Helm chart have this version', () => {
  const read = (path: string): string => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8')
  const { packages: locked } = JSON.parse(read('package-lock.json'))
  const workspaces = Object.keys(locked).filter((path) => /^(?:packages\/[^/]+)?$/.test(path))
  for (const path of workspaces)
    for (const { version, dependencies = {} } of [locked[path], JSON.parse(read(`./${path}/package.json`))]) {
      const own = Object.keys(dependencies).filter((name) => name.startsWith('@warren/'))
      expect(new Set([version, ...own.map((name) => dependencies[name])]), path).toEqual(new Set([VERSION]))
    }
  expect(read('deploy/helm/warren/Chart.yaml')).toContain(`version: ${VERSION}\nappVersion: ${VERSION}\n`)
})
