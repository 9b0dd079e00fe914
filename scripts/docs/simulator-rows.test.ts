import { readFileSync } from 'node:fs'
import { CAUSE_TABLE } from '@warren/sim'
import { expect, test } from 'vitest'
import { anchorOf } from './links.ts'

/** The text between the heading with that anchor and the next heading. */
function sectionOf(link: string): string | undefined {
  const [page, anchor] = link.split('#')
  const text = readFileSync(new URL(`../../packages/docs/${page}`, import.meta.url), 'utf8')
  return text.split(/^#+ /m).find((section) => anchorOf(section.slice(0, section.indexOf('\n'))) === anchor)
}

test.each(Object.entries(CAUSE_TABLE))("the manual allows the row %s of the simulator's table", (_name, row) => {
  const [link, words] = row.paragraph
  expect(sectionOf(link), link).toContain(words)
})
