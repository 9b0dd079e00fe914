// The examples of the manual that need a clone, typed as they stand there: each page on a cluster of its own.
// `npm run soak -- service` runs the pages for operators.
import { join } from 'node:path'
import { CLONE_PAGES, CloneShell, examplesOf, MANUAL } from '@warren/testkit/manual'
import { expect, onTestFinished, test } from 'vitest'

/** A page has dozens of commands. */
const PAGE_MS = 600_000

test.each(['../../README.md', ...CLONE_PAGES])(
  '%s: every example does what it says',
  async (page) => {
    const examples = examplesOf(join(MANUAL, page))
    expect(examples).not.toEqual([])
    const shell = await CloneShell.open(examples)
    onTestFinished(() => shell.close())
    for (const block of examples) {
      const failure = await shell.run(block).catch((error: unknown) => String(error))
      expect(failure, `${page}:${block.line}`).toBeUndefined()
    }
  },
  PAGE_MS,
)
