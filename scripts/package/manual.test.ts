import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { readMarkdown } from '@warren/testkit/markdown'
import { expect, onTestFinished, test } from 'vitest'
import { brokenLinks } from '../docs/links.ts'
import { copyManual } from './manual.js'

const ROOT = resolve(import.meta.dirname, '../..')

test('the packaged manual has every page and the configuration reference, and no link leaves its folder', () => {
  const parent = mkdtempSync(join(tmpdir(), 'warren-manual-'))
  onTestFinished(() => rmSync(parent, { recursive: true }))
  const folder = join(parent, 'manual')

  copyManual(ROOT, folder)

  const names = readdirSync(folder)
  expect(names).toEqual(expect.arrayContaining([...readdirSync(join(ROOT, 'packages/docs')), 'CONFIG.md']))
  for (const page of names.filter((name) => name.endsWith('.md')).map((name) => join(folder, name))) {
    const { prose } = readMarkdown(readFileSync(page, 'utf8'))
    expect(
      prose.flatMap((line) => brokenLinks(page, line)),
      page,
    ).toEqual([])
  }
  expect(readFileSync(join(folder, 'files/haproxy.cfg'))).toEqual(readFileSync(join(ROOT, 'deploy/haproxy.cfg')))
})
