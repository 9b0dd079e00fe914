/** Lossless JSON handling: numbers keep their digits (`9007199254740993`, `1.0`) and strings keep their escapes. */

const INDENT = '  '

/** Changes only white space. Returns undefined for invalid JSON. */
export function indentedJson(text: string): string | undefined {
  try {
    JSON.parse(text)
  } catch {
    return undefined
  }
  let [result, depth] = ['', 0]
  // Each token is a string, a punctuation character, or a number or literal.
  for (const [token] of text.matchAll(/"(?:[^"\\]|\\.)*"|[[\]{},:]|[^\s[\]{},:"]+/g)) {
    if (token === '{' || token === '[') {
      depth += 1
      result += token + lineAt(depth)
    } else if (token === '}' || token === ']') {
      depth -= 1
      const isEmpty = /[[{]\n *$/.test(result)
      result = isEmpty ? result.trimEnd() + token : result + lineAt(depth) + token
    } else if (token === ',') result += token + lineAt(depth)
    else result += token === ':' ? ': ' : token
  }
  return result
}

function lineAt(depth: number): string {
  return `\n${INDENT.repeat(depth)}`
}

/** The source text of a number that JavaScript would round or reformat. */
export class ExactNumber {
  readonly source: string

  constructor(source: string) {
    this.source = source
  }
}

type Reviver = (this: unknown, key: string, value: unknown, context?: { readonly source?: string }) => unknown

/** As JSON.parse, but numbers that would change come as `ExactNumber`. Throws SyntaxError. */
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
