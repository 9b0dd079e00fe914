/** Checks the syntax (RFC 8259) and the size of JSON text without building its value. */
import { fail, ok, type Result } from '../result.ts'
import { positionOf } from './text-position.ts'

export interface JsonLimits {
  /** Arrays and objects inside one another. */
  readonly depthMax: number
  /** Values of any type, at any depth. */
  readonly valuesMax: number
  /** Objects, arrays, distinct keys and integers beyond 2^53 together: each takes several times the memory of a value. */
  readonly costlyMax: number
}

export interface JsonProblem {
  readonly kind: 'syntax' | 'tooDeep' | 'tooManyValues' | 'badNumber' | 'badText'
  readonly line: number
  readonly column: number
  /** For the user: names the cause, the line and the column. It quotes no input, which may hold passwords. */
  readonly message: string
}

interface JsonScan {
  /** Whether an integer needs a `bigint`. */
  readonly hasLargeIntegers: boolean
  /** The length of each long array, by the position of its opening bracket. */
  readonly longArrays: ReadonlyMap<number, number>
}

export function scanJson(text: string, limits: JsonLimits): Result<JsonScan, JsonProblem> {
  const scanner = new Scanner(text, limits)
  try {
    scanner.document()
    return ok(scanner)
  } catch (error) {
    if (!(error instanceof ScanError)) throw error
    const { line, column } = positionOf(text, scanner.at)
    const cause = error.kind === 'syntax' ? likelyCause(text, scanner.at) : ''
    return fail({
      kind: error.kind,
      line,
      column,
      message: `${error.message} at line ${line}, column ${column}${cause}`,
    })
  }
}

/** Names the mistakes that are common in files which were edited by hand. */
function likelyCause(text: string, at: number): string {
  const next = text.slice(at, at + 9)
  if (/^(?:\/[/*]|#)/.test(next)) return ': JSON allows no comments'
  if (next.startsWith('```')) return ': remove the Markdown code fence'
  if (/^(?:NaN|-?Infinity)/.test(next)) return ': JSON has only finite numbers'
  return /^[\]}]/.test(next) && text.slice(0, at).trimEnd().endsWith(',') ? ': remove the comma before it' : ''
}

class ScanError extends Error {
  readonly kind: JsonProblem['kind']

  constructor(kind: JsonProblem['kind'], message: string) {
    super(message)
    this.kind = kind
  }
}

const SPACE = /[ \t\r\n]*/y
const WORD = /true|false|null/y
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
/** Everything except control characters, the quote, the backslash and surrogates. */
const PLAIN_CHARACTERS = /[ !#-[\]-\ud7ff\ue000-\uffff]*/y
const ESCAPE = /\\(?:["\\/bfnrt]|u(?![dD][89a-fA-F])[\da-fA-F]{4})/y
const SURROGATE_PAIR = /[\ud800-\udbff][\udc00-\udfff]|\\u[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F][\da-fA-F]{2}/y
const SURROGATE = /[\ud800-\udfff]|\\u[\da-fA-F]{4}/y
const INTEGER = /^-?\d{16,19}$/
/** Recording the length of a shorter array would take more memory than it saves. */
const LONG_ARRAY_LENGTH = 32

/** Whether a JSON number beyond 2^53 is written as an integer that fits in 64 signed bits. */
export function isLongInteger(source: string): boolean {
  const limit = source.startsWith('-') ? '-9223372036854775808' : '9223372036854775807'
  return INTEGER.test(source) && (source.length < limit.length || (source.length === limit.length && source <= limit))
}

class Scanner {
  at = 0
  hasLargeIntegers = false
  readonly longArrays = new Map<number, number>()
  readonly #text: string
  readonly #limits: JsonLimits
  readonly #keys = new Set<string>()
  #values = 0
  #costly = 0

  constructor(text: string, limits: JsonLimits) {
    this.#text = text
    this.#limits = limits
  }

  document(): void {
    this.#value(0)
    if (this.#peek() !== undefined) throw this.#expected('the end of the text')
  }

  #value(depth: number): void {
    const first = this.#peek()
    const { depthMax, valuesMax } = this.#limits
    this.#values += 1
    if (this.#values > valuesMax) throw new ScanError('tooManyValues', `JSON exceeds the limit of ${valuesMax} values`)
    if (first === '{' || first === '[') {
      if (depth === depthMax) throw new ScanError('tooDeep', `JSON exceeds the nesting limit of ${depthMax} levels`)
      this.#countCostly()
      this.#members(first === '{' ? '}' : ']', depth + 1)
    } else if (first === '"') this.#string()
    else if (!this.#skip(WORD)) this.#number()
  }

  #members(close: '}' | ']', depth: number): void {
    const start = this.at
    this.at += 1
    if (this.#take(close)) return
    let length = 0
    do {
      length += 1
      if (close === '}') {
        if (this.#peek() !== '"') throw this.#expected('a key in double quotes')
        this.#key()
        if (!this.#take(':')) throw this.#expected("':'")
      }
      this.#value(depth)
    } while (this.#take(','))
    if (!this.#take(close)) throw this.#expected(`',' or '${close}'`)
    if (close === ']' && length >= LONG_ARRAY_LENGTH) this.longArrays.set(start, length)
  }

  #key(): void {
    const start = this.at
    this.#string()
    const known = this.#keys.size
    if (this.#keys.add(this.#text.slice(start, this.at)).size > known) this.#countCostly()
  }

  #countCostly(): void {
    const { costlyMax } = this.#limits
    this.#costly += 1
    if (this.#costly <= costlyMax) return
    const counted = 'objects, arrays, distinct keys and integers beyond 2^53'
    throw new ScanError('tooManyValues', `JSON exceeds the limit of ${costlyMax} ${counted}`)
  }

  #string(): void {
    this.at += 1
    do this.#skip(PLAIN_CHARACTERS)
    while (this.#text[this.at] !== '"' && (this.#skip(ESCAPE) || this.#skip(SURROGATE_PAIR)))
    const stop = this.#text[this.at]
    if (stop !== '"') {
      SURROGATE.lastIndex = this.at
      if (SURROGATE.test(this.#text))
        throw new ScanError('badText', 'JSON string is not valid Unicode: unpaired surrogate')
      throw this.#expected(stop === '\\' ? 'a valid escape sequence' : 'a closing quote')
    }
    this.at += 1
  }

  #number(): void {
    const start = this.at
    if (!this.#skip(NUMBER)) throw this.#expected('a value')
    const source = this.#text.slice(start, this.at)
    const value = Number(source)
    if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return
    if (isLongInteger(source)) {
      this.#countCostly()
      this.hasLargeIntegers = true
      return
    }
    // A double below 1e21 is written without an exponent. It is accepted when it is written back with the same digits.
    if (/[.eE]/.test(source) ? Number.isFinite(value) : String(value) === source) return
    this.at = start
    throw new ScanError('badNumber', 'JSON number does not fit in 64 bits')
  }

  /** Skips white space and returns the character after it. */
  #peek(): string | undefined {
    if (this.#text.charCodeAt(this.at) <= 0x20) this.#skip(SPACE)
    return this.#text[this.at]
  }

  #take(character: string): boolean {
    if (this.#peek() !== character) return false
    this.at += 1
    return true
  }

  #skip(token: RegExp): boolean {
    token.lastIndex = this.at
    if (!token.test(this.#text)) return false
    this.at = token.lastIndex
    return true
  }

  #expected(what: string): ScanError {
    const found = this.at < this.#text.length ? '' : ' but the text ends'
    return new ScanError('syntax', `invalid JSON: expected ${what}${found}`)
  }
}
