/** Splits a Markdown page into code blocks and prose, for the checks of the manual. */

export interface CodeBlock {
  /** The first word after the fence: `sh`, `console`, `ini`. */
  readonly language: string
  /** The rest of the fence line. */
  readonly remark: string
  /** The number of the block's first line, starting at 1. */
  readonly line: number
  readonly lines: readonly string[]
}

export interface Markdown {
  readonly blocks: readonly CodeBlock[]
  /** The lines of the page, with those of code blocks emptied so that line numbers stay valid. */
  readonly prose: readonly string[]
}

const FENCE = /^ *```(\S*) *(.*)$/

export function readMarkdown(text: string): Markdown {
  const blocks: CodeBlock[] = []
  const prose: string[] = []
  let open: (CodeBlock & { lines: string[] }) | undefined
  /** The indentation of the open fence, as in a list item. It is not part of the block's lines. */
  let indent = ''
  for (const [index, line] of text.split('\n').entries()) {
    const fence = FENCE.exec(line)
    prose.push(fence === null && open === undefined ? line : '')
    if (fence === null) open?.lines.push(line.startsWith(indent) ? line.slice(indent.length) : line)
    else if (open === undefined) {
      indent = line.slice(0, line.indexOf('`'))
      open = { language: fence[1] ?? '', remark: (fence[2] ?? '').trim(), line: index + 2, lines: [] }
    } else {
      blocks.push(open)
      open = undefined
    }
  }
  return { blocks, prose }
}

/** Returns why the test of the examples skips a block, or undefined if it runs the block. */
export function reasonNotRun({ remark }: CodeBlock): string | undefined {
  return /^not run: (.+)$/.exec(remark)?.[1]
}
