// Takes the commands from the pages of the manual.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { MANUAL } from '@warren/testkit/manual'
import { type CodeBlock, readMarkdown, reasonNotRun } from '@warren/testkit/markdown'

/** The places of the blocks that have been taken, as `page:line`. */
const taken = new Set<string>()

/** The code blocks between a heading and the next one. The commands of a `console` block come without their output. */
export function blocksOf(text: string, heading: string): readonly (CodeBlock & { readonly script: string })[] {
  const { blocks, prose } = readMarkdown(text)
  const start = prose.findIndex((line) => line.replace(/^#+ /, '#') === `#${heading}`)
  assert(start >= 0, `no heading '${heading}'`)
  const end = prose.findIndex((line, index) => index > start && line.startsWith('#'))
  return blocks
    .filter(({ line }) => line > start && (end < 0 || line <= end))
    .map((block) => {
      const typed = block.lines.filter((line) => line.startsWith('$ ')).map((line) => line.slice(2))
      return { ...block, script: (block.language === 'console' ? typed : block.lines).join('\n') }
    })
}

/** Returns the text of a section's block. `index` starts at 0. */
export function example(page: string, heading: string, index = 0): string {
  const block = blocksOf(readFileSync(join(MANUAL, page), 'utf8'), heading)[index]
  assert(block !== undefined, `'${heading}' in ${page} has no block ${index}`)
  taken.add(`${page}:${block.line}`)
  return block.script
}

/** Returns the text of the first block of a section that contains `text`. */
export function exampleWith(page: string, heading: string, text: string): string {
  const blocks = blocksOf(readFileSync(join(MANUAL, page), 'utf8'), heading)
  return example(
    page,
    heading,
    blocks.findIndex(({ script }) => script.includes(text)),
  )
}

/** Returns the ctl commands that a section's text has in backquotes. */
export function inlineCommands(page: string, heading: string): readonly string[] {
  const sections = readFileSync(join(MANUAL, page), 'utf8').split(/^#+ /m)
  return sections.find((text) => text.startsWith(`${heading}\n`))?.match(/(?<=`)ctl [^`]+/g) ?? []
}

/** The places of the blocks that other tests skip because they need systemd, and that this run has not taken either. */
export function missedExamples(): readonly string[] {
  return readdirSync(MANUAL)
    .filter((page) => page.endsWith('.md'))
    .flatMap((page) =>
      readMarkdown(readFileSync(join(MANUAL, page), 'utf8'))
        .blocks.filter((block) => reasonNotRun(block)?.includes('systemd'))
        .map(({ line }) => `${page}:${line}`),
    )
    .filter((place) => !taken.has(place))
}
