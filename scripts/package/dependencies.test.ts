import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, test } from 'vitest'

type Manifest = Readonly<Partial<Record<'dependencies' | 'devDependencies', Readonly<Record<string, string>>>>>

const ROOT = resolve(import.meta.dirname, '../..')
const manifestOf = (file: string): Manifest => JSON.parse(readFileSync(join(ROOT, file), 'utf8')) as Manifest

// deploy/container/assemble.sh installs the `dependencies` of every workspace.
test('no package adds a development tool to the container image', () => {
  const { devDependencies: tools = {} } = manifestOf('package.json')
  const shipped = globSync('packages/*/package.json', { cwd: ROOT }).flatMap((file) =>
    Object.keys(manifestOf(file).dependencies ?? {})
      .filter((name) => name in tools)
      .map((name) => `${file}: ${name}`),
  )
  expect(shipped).toEqual([])
})
