import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { replaceFile } from './replace-file.ts'

test('a file gets the requested owner, or is not replaced', () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-replace-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'file')
  writeFileSync(file, 'old')
  const owner = { uid: 4321, gid: 4321 }
  const replace = () => replaceFile(file, 'new', { mode: 0o660, ...owner })
  if (process.getuid() === 0) {
    replace()
    expect(statSync(file)).toMatchObject(owner)
  } else {
    expect(replace).toThrow('EPERM')
    expect(readFileSync(file, 'utf8')).toBe('old')
  }
  expect(readdirSync(folder)).toEqual(['file'])
})
