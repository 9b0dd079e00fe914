import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { missingNotes, VERSION_NOTES } from './intended.ts'
import { intended } from './intended-difference.ts'

test('the changelog has every intended difference', () => {
  expect(missingNotes(readFileSync(VERSION_NOTES, 'utf8'))).toEqual([])
})

test('only a line in the newest section counts, without the markup of its links', () => {
  const page = '# Changelog\n\n## 2.0.0\n\n- A [new](page.md) line\n\n## 1.0.0\n\n- An old line\n'

  expect(missingNotes(page, [intended('A new line'), intended('An old line')])).toEqual([
    'the changelog lacks: An old line',
  ])
})
