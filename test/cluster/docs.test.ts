// The examples of the manual, typed as they stand there: each page on a cluster of its own.
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { ManualShell } from '@warren/testkit/manual'
import { readMarkdown, reasonNotRun } from '@warren/testkit/markdown'
import { expect, onTestFinished, test } from 'vitest'

/** A page has dozens of commands. */
const PAGE_MS = 600_000
const ROOT = resolve(import.meta.dirname, '../..')
const MANUAL = 'packages/docs'
/** recovery-page.test.ts runs the examples of recovery.md, because each needs a failure first. */
const pages = readdirSync(join(ROOT, MANUAL)).filter((name) => name.endsWith('.md') && name !== 'recovery.md')

test.each(['README.md', ...pages.map((name) => join(MANUAL, name))])(
  '%s: every example does what it says',
  async (page) => {
    const { blocks } = readMarkdown(readFileSync(join(ROOT, page), 'utf8'))
    const examples = blocks.filter(
      (block) => /^(?:sh|console)$/.test(block.language) && reasonNotRun(block) === undefined,
    )
    if (examples.length === 0) return
    const shell = await ManualShell.open(examples)
    onTestFinished(() => shell.close())
    for (const block of examples) {
      const failure = await shell.run(block).catch((error: unknown) => String(error))
      expect(failure, `${page}:${block.line}`).toBeUndefined()
    }
  },
  PAGE_MS,
)
