/** Lossless JSON handling: numbers keep their digits (`9007199254740993`, `1.0`) and strings keep their escapes. */

const INDENT = '  '
/** Deeper levels are not indented further, or the output would grow with the square of the nesting depth. */
const DEPTH_MAX = 32

/** Changes only white space. Returns undefined for invalid JSON. */
export function indentedJson(text: string): string | undefined {
  try {
    JSON.parse(text)
  } catch {
    return undefined
  }
  const parts: string[] = []
  let depth = 0
  let isAfterOpening = false
  // Each token is a string, a punctuation character, or a number or literal.
  for (const [token] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},:]|[^\s[\]{},:"]+/g)) {
    const isClosing = token === '}' || token === ']'
    if (isClosing) depth -= 1
    // An empty object or array stays on one line.
    if (isClosing !== isAfterOpening) parts.push(lineAt(depth))
    parts.push(token === ':' ? ': ' : token === ',' ? token + lineAt(depth) : token)
    isAfterOpening = token === '{' || token === '['
    if (isAfterOpening) depth += 1
  }
  return parts.join('')
}

function lineAt(depth: number): string {
  return `\n${INDENT.repeat(Math.min(depth, DEPTH_MAX))}`
}

/** The source text of a number that JavaScript would round or reformat. */
export class ExactNumber {
  readonly source: string

  constructor(source: string) {
    this.source = source
  }
}

type Reviver = (this: unknown, key: string, value: unknown, context?: { readonly source?: string }) => unknown

/** As JSON.parse, but numbers that would change are returned as `ExactNumber`. Throws SyntaxError. */
export function parseExact(text: string): unknown {
  const keep: Reviver = (_key, value, context) => {
    const source = context?.source
    if (typeof value !== 'number' || source === undefined || String(value) === source) return value
    return new ExactNumber(source)
  }
  return JSON.parse(text, keep as (key: string, value: unknown) => unknown)
}

/** The inverse of `parseExact`. */
export function exactText(value: unknown): string {
  if (value instanceof ExactNumber) return value.source
  if (Array.isArray(value)) return `[${value.map(exactText).join(',')}]`
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null'
  return `{${Object.entries(value)
    .filter(([, member]) => member !== undefined)
    .map(([name, member]) => `${JSON.stringify(name)}:${exactText(member)}`)
    .join(',')}}`
}
