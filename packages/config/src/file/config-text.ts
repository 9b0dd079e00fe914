/**
 * Parses RabbitMQ's `rabbitmq.conf` format: one `key = value` per line. `#` starts a comment. Single or double quotes
 * keep spaces and `#` in a value, and three single quotes keep line breaks too. `include other.conf` names other files.
 * An error never quotes a value, which may be a password.
 */
interface FileEntry {
  readonly key: string
  readonly value: string
  /** 1-based. */
  readonly line: number
  /** Only for a value that continues on further lines. */
  readonly lastLine?: number
}

/** Names a file, or several with `*` in the last part of the path. */
interface Include {
  readonly include: string
  readonly line: number
}

interface FileProblem {
  readonly line: number
  readonly text: string
}

interface ConfigText {
  /** In the order of the file. A repeated key appears each time. */
  readonly statements: readonly (FileEntry | Include)[]
  readonly problems: readonly FileProblem[]
}

/** A dot inside a name is escaped: `loopback_users.my\.user`. */
const KEY = /^(?:[A-Za-z0-9_.$-]|\\\.){1,1000}/
const INCLUDE = /^include\s+([^=\s#]+)\s*(?:#.*)?$/
const COMMENT = /^\s*(?:#.*)?$/s
const EXPECTED = 'Expected key = value, for example heartbeat = 60'
const THREE_QUOTES = "'''"

type Statement = { readonly key: string; readonly value: string } | { readonly include: string }

class LineError extends Error {}

export function parseConfigText(content: string): ConfigText {
  const statements: (FileEntry | Include)[] = []
  const problems: FileProblem[] = []
  const lines = content.split(/\r\n|\n|\r/)
  for (let at = 0; at < lines.length; at += 1) {
    const line = at + 1
    const nextLine = (): string | undefined => {
      at += 1
      return lines[at]
    }
    const trimmed = (lines[at] ?? '').trim() // Also removes a byte order mark.
    if (COMMENT.test(trimmed)) continue
    try {
      statements.push({ ...parseStatement(trimmed, nextLine), line, ...(at >= line && { lastLine: at + 1 }) })
    } catch (error) {
      if (!(error instanceof LineError)) throw error
      problems.push({ line, text: error.message })
    }
  }
  return { statements, problems }
}

/** Formats a value without line breaks so that parsing the result gives the same value. */
export function showConfigValue(value: string): string {
  return /^['"\s]|#|\s$/.test(value) ? `"${value.replace(/["\\]/g, '\\$&')}"` : value
}

function parseStatement(line: string, nextLine: () => string | undefined): Statement {
  const included = INCLUDE.exec(line)?.[1]
  if (included !== undefined) return { include: included }
  const key = KEY.exec(line)?.[0]
  if (key === undefined) throw new LineError(`a key cannot start with ${describe(line)}. ${EXPECTED}`)
  const rest = line.slice(key.length).trimStart()
  if (!rest.startsWith('=')) throw new LineError(`no "=" after ${key}. ${EXPECTED}`)
  return { key, value: parseValue(key, rest.slice(1).trimStart(), nextLine) }
}

/** The first character, by its code point if it may be invisible. */
function describe(text: string): string {
  const code = text.codePointAt(0) ?? 0
  return code > 32 && code < 127 ? JSON.stringify(text[0]) : `U+${code.toString(16).toUpperCase().padStart(4, '0')}`
}

function parseValue(key: string, rest: string, nextLine: () => string | undefined): string {
  if (rest.startsWith(THREE_QUOTES)) return parseLines(key, rest.slice(THREE_QUOTES.length), nextLine)
  const quote = rest[0]
  if (quote !== "'" && quote !== '"') return (rest.split('#', 1)[0] ?? '').trim()
  const quoted = parseQuoted(rest, quote)
  if (quoted !== undefined && COMMENT.test(quoted.after)) return quoted.value
  // RabbitMQ has no escapes, so `'C:\'` ends in a backslash.
  const literal = /^'([^']*)'\s*(?:#.*)?$/.exec(rest)?.[1]
  if (literal !== undefined) return literal
  if (quoted === undefined) throw new LineError(`${key}: the quote ${quote} is not closed on this line`)
  throw new LineError(`${key}: unexpected text after the closing quote`)
}

/** Returns undefined if the quote is not closed. */
function parseQuoted(rest: string, quote: string): { readonly value: string; readonly after: string } | undefined {
  let value = ''
  for (let at = 1; at < rest.length; at += 1) {
    if (rest[at] === quote) return { value, after: rest.slice(at + 1) }
    if (rest[at] === '\\' && (rest[at + 1] === quote || rest[at + 1] === '\\')) at += 1
    value += rest[at]
  }
  return undefined
}

/** The text up to the next three quotes, without empty lines at either end. */
function parseLines(key: string, first: string, nextLine: () => string | undefined): string {
  const lines: string[] = []
  for (let line: string | undefined = first; line !== undefined; line = nextLine()) {
    const end = line.indexOf(THREE_QUOTES)
    lines.push(end < 0 ? line : line.slice(0, end))
    if (end >= 0) return lines.slice(lines.findIndex(Boolean), lines.findLastIndex(Boolean) + 1).join('\n')
  }
  throw new LineError(`${key}: the quotes ${THREE_QUOTES} are not closed`)
}
