/** What the checks of the manual read of a page: its blocks of code, and the lines around them. */

export interface CodeBlock {
  /** The first word behind the fence: `sh`, `console`, `ini`. */
  readonly language: string
  /** What stands behind it. */
  readonly remark: string
  /** Of its first line, counted from 1. */
  readonly line: number
  readonly lines: readonly string[]
}

export interface Markdown {
  readonly blocks: readonly CodeBlock[]
  /** The page with its blocks left empty, so that an index is a line's number less 1. */
  readonly prose: readonly string[]
}

const FENCE = /^ *```(\S*) *(.*)$/

export function readMarkdown(text: string): Markdown {
  const blocks: CodeBlock[] = []
  const prose: string[] = []
  let open: (CodeBlock & { lines: string[] }) | undefined
  for (const [index, line] of text.split('\n').entries()) {
    const fence = FENCE.exec(line)
    prose.push(fence === null && open === undefined ? line : '')
    if (fence === null) open?.lines.push(line)
    else if (open === undefined) {
      open = { language: fence[1] ?? '', remark: (fence[2] ?? '').trim(), line: index + 2, lines: [] }
    } else {
      blocks.push(open)
      open = undefined
    }
  }
  return { blocks, prose }
}

/** Why a block is left out by the test that runs the examples; undefined when it is run. */
export function reasonNotRun({ remark }: CodeBlock): string | undefined {
  return /^not run: (.+)$/.exec(remark)?.[1]
}
