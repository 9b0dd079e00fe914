/** Parses Erlang terms as `file:consult` does: the syntax of `advanced.config`, `rabbitmq.config` and `enabled_plugins`. */
import { isUtf8 } from 'node:buffer'
import { fail, ok, type Result } from '@warren/kernel'

/**
 * Atoms, strings and binaries are all strings. An integer beyond 2^53 is the string of its digits, so that it is never
 * rounded. `fun m:f/1` is the tuple `{fun, m, f, 1}`.
 */
export type ErlangTerm = string | number | readonly ErlangTerm[] | ErlangTuple | ErlangMap
type ErlangTuple = { readonly tuple: readonly ErlangTerm[] }
type ErlangMap = { readonly map: readonly (readonly [key: ErlangTerm, value: ErlangTerm])[] }

/** A term and its place in the text. `end` is exclusive. */
export interface LocatedTerm {
  readonly term: ErlangTerm
  readonly start: number
  readonly end: number
  /** The terms that are written inside this one, in order. */
  readonly children: readonly LocatedTerm[]
}

/** Real files nest about ten levels deep. The limit keeps the recursion far from the end of the stack. */
export const TERM_DEPTH_MAX = 100
/** Converting digits to a bigint takes more than linear time. */
const DIGITS_MAX = 400
const SEGMENT_BITS_MAX = 4096

const BLANK = /\s+|%[^\r\n]*/y
const NUMBER = /(\d{1,2})#([\dA-Za-z][\dA-Za-z_]*)|(\d[\d_]*)(\.\d[\d_]*(?:[eE][-+]?\d+)?)?/y
const ATOM = /[a-zß-öø-ÿ][\w@À-ÖØ-öø-ÿ]*/y
const ESCAPE = /([0-7]{1,3})|x([\dA-Fa-f]{2})|x\{([\dA-Fa-f]{1,6})\}|\^([@-_a-z?])|([^x^])/uy
const SIGIL = /~([bBsS]?)/y
const TRIPLE_QUOTE = /("{3,20})[ \t]*\r?\n/y
const ESCAPES: Readonly<Record<string, number>> = { b: 8, d: 127, e: 27, f: 12, n: 10, r: 13, s: 32, t: 9, v: 11 }
const SIGIL_DELIMITERS = ['()', '[]', '{}', '<>', '//', '||', "''", '""', '``', '##']

export function isList(term: ErlangTerm | undefined): term is readonly ErlangTerm[] {
  return Array.isArray(term)
}

/** The elements of a tuple; undefined for any other term. */
export function tupleOf(term: ErlangTerm | undefined): readonly ErlangTerm[] | undefined {
  return typeof term === 'object' && 'tuple' in term ? term.tuple : undefined
}

/** The entries of a map or a property list, in which a bare atom means `true`. Undefined for any other term. */
export function propertiesOf(term: ErlangTerm | undefined): readonly (readonly [string, ErlangTerm])[] | undefined {
  if (typeof term !== 'object' || 'tuple' in term) return undefined
  const pairs = isList(term) ? term.map((item) => tupleOf(item) ?? [item, 'true']) : term.map
  const properties: (readonly [string, ErlangTerm])[] = []
  for (const [name, value, extra] of pairs as readonly (readonly ErlangTerm[])[]) {
    if (typeof name !== 'string' || value === undefined || extra !== undefined) return undefined
    properties.push([name, value])
  }
  return properties
}

/** The text of an atom, string, binary, number or list of characters. Undefined for any other term. */
export function textOf(term: ErlangTerm | undefined): string | undefined {
  if (typeof term !== 'object') return term?.toString()
  if (!isList(term) || !term.every(isCodePoint)) return undefined
  return term.map((code) => String.fromCodePoint(code)).join('')
}

/** A binary is UTF-8 if it can be, and otherwise Latin-1. */
export function binaryText(bytes: Buffer): string {
  return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1')
}

export function integerTerm(value: bigint): ErlangTerm {
  return Number.isSafeInteger(Number(value)) ? Number(value) : String(value)
}

/** True if the text begins like a list of tuples, which no `key = value` line does. */
export function isErlangTerms(text: string): boolean {
  return new TermParser(text).startsListOfTuples()
}

/** Parses one term and its final dot. An error names the line and column, but never quotes the text: it may be secret. */
export function readErlangTerm(text: string): Result<ErlangTerm, string> {
  const located = locateErlangTerm(text)
  return located.ok ? ok(located.value.term) : located
}

/** Like `readErlangTerm`, for a caller that edits the text. */
export function locateErlangTerm(text: string): Result<LocatedTerm, string> {
  try {
    return ok(new TermParser(text).parse())
  } catch (error) {
    if (error instanceof TermError) return fail(error.message)
    throw error
  }
}

/** Like `readErlangTerm`, but returns undefined for a syntax error. */
export function parseErlangTerm(text: string): ErlangTerm | undefined {
  const term = readErlangTerm(text)
  return term.ok ? term.value : undefined
}

/** Formats a term, without the final dot, so that parsing the result gives the same term. */
export function showErlangTerm(term: ErlangTerm): string {
  if (typeof term === 'number') return Number.isSafeInteger(term) ? String(term) : term.toExponential(16)
  if (typeof term === 'string') return `"${term.replace(/["\\]/g, '\\$&')}"`
  if (isList(term)) return `[${term.map(showErlangTerm).join(', ')}]`
  if ('tuple' in term) return `{${term.tuple.map(showErlangTerm).join(', ')}}`
  return `#{${term.map.map((entry) => entry.map(showErlangTerm).join(' => ')).join(', ')}}`
}

function isCodePoint(term: ErlangTerm): term is number {
  return typeof term === 'number' && Number.isInteger(term) && term >= 0 && term <= 0x10ffff
}

class TermError extends Error {}

class TermParser {
  readonly #text: string
  #at = 0
  #depth = 0
  #blanks = { from: 0, to: 0 }
  #siblings: LocatedTerm[] = []

  constructor(text: string) {
    this.#text = text
  }

  startsListOfTuples(): boolean {
    return this.#skip('[') && (this.#skip('{') || this.#skip(']'))
  }

  parse(): LocatedTerm {
    const term = this.#located()
    this.#expect('.')
    this.#skipBlanks()
    if (this.#at < this.#text.length) throw this.#error('unexpected text after the final "."')
    return term
  }

  #term(): ErlangTerm {
    return this.#located().term
  }

  #located(): LocatedTerm {
    this.#skipBlanks()
    const [start, siblings] = [this.#at, this.#siblings]
    const children: LocatedTerm[] = []
    this.#siblings = children
    this.#depth += 1
    if (this.#depth > TERM_DEPTH_MAX) throw this.#error(`terms are nested more than ${TERM_DEPTH_MAX} levels deep`)
    const term = this.#compound() ?? this.#string() ?? this.#number() ?? this.#atomOrFun()
    if (term === undefined) throw this.#expected('a value')
    this.#depth -= 1
    const located = { term, start, end: this.#tokenEnd, children }
    siblings.push(located)
    this.#siblings = siblings
    return located
  }

  #compound(): ErlangTerm | undefined {
    if (this.#skip('[')) return this.#list()
    if (this.#skip('{')) return { tuple: this.#sequence('}', () => this.#term()) }
    if (this.#skip('<<')) return binaryText(Buffer.concat(this.#sequence('>>', () => this.#segment())))
    if (this.#skip('#')) {
      this.#expect('{')
      return { map: this.#sequence('}', () => this.#mapEntry()) }
    }
    if (!this.#skip('(')) return undefined
    const term = this.#term()
    this.#expect(')')
    return term
  }

  #list(): readonly ErlangTerm[] {
    if (this.#skip(']')) return []
    const items = [this.#term()]
    while (this.#skip(',')) items.push(this.#term())
    const tail = this.#skip('|') ? this.#term() : []
    if (!this.#skip(']')) throw this.#expected('"," or "]"')
    return items.concat(isList(tail) ? tail : [tail])
  }

  #sequence<Item>(end: string, item: () => Item): Item[] {
    if (this.#skip(end)) return []
    const items = [item()]
    while (this.#skip(',')) items.push(item())
    if (!this.#skip(end)) throw this.#expected(`"," or "${end}"`)
    return items
  }

  #mapEntry(): readonly [ErlangTerm, ErlangTerm] {
    const key = this.#term()
    this.#expect('=>')
    return [key, this.#term()]
  }

  /** One segment of a binary: `Value:Size/type-type`. */
  #segment(): Buffer {
    const value = this.#term()
    const bits = this.#skip(':') ? this.#term() : 8
    const types: (string | undefined)[] = []
    for (let isMore = this.#skip('/'); isMore; isMore = this.#skip('-')) {
      types.push(this.#atom())
      if (this.#skip(':')) this.#number()
    }
    const isUnicode = types.some((type) => type?.startsWith('utf'))
    if (typeof value === 'string') return Buffer.from(value, isUnicode || /[Ā-\uffff]/.test(value) ? 'utf8' : 'latin1')
    if (isUnicode && isCodePoint(value)) return Buffer.from(String.fromCodePoint(value))
    if (typeof value !== 'number' || !Number.isInteger(value)) throw this.#error('a binary holds strings and integers')
    if (!isCodePoint(bits) || bits % 8 !== 0 || bits > SEGMENT_BITS_MAX)
      throw this.#error(`the size of a binary segment must be a multiple of 8, up to ${SEGMENT_BITS_MAX}`)
    const hex = BigInt.asUintN(bits, BigInt(value)).toString(16)
    const bytes = Buffer.from(hex.padStart(bits / 4, '0'), 'hex')
    return types.includes('little') ? bytes.reverse() : bytes
  }

  /** A sigil, or adjacent string literals, which are concatenated. */
  #string(): string | undefined {
    const sigil = this.#match(SIGIL)?.[1]
    if (sigil !== undefined) return this.#sigilText(sigil)
    const parts: string[] = []
    for (; this.#text[this.#at] === '"'; this.#skipBlanks()) parts.push(this.#tripleQuoted() ?? this.#quoted('"', true))
    return parts.length === 0 ? undefined : parts.join('')
  }

  #sigilText(sigil: string): string {
    const end = SIGIL_DELIMITERS.find((pair) => pair[0] === this.#text[this.#at])?.[1]
    if (end === undefined) throw this.#expected('a string after "~"')
    const block = this.#tripleQuoted()
    if (block === undefined) return this.#quoted(end, sigil !== 'B' && sigil !== 'S')
    if (sigil !== 'b' && sigil !== 's') return block
    return new TermParser(`"${block.replace(/\\[\s\S]|"/g, (found) => (found === '"' ? '\\"' : found))}"`).#quoted(
      '"',
      true,
    )
  }

  /** The lines between the quotes, verbatim, less the indentation of the closing quotes. */
  #tripleQuoted(): string | undefined {
    const quotes = this.#match(TRIPLE_QUOTE)?.[1]
    if (quotes === undefined) return undefined
    const lines: string[] = []
    for (let from = this.#at; from < this.#text.length;) {
      const found = this.#text.indexOf('\n', from)
      const to = found < 0 ? this.#text.length : found
      const line = this.#text.slice(from, to)
      const indent = line.length - line.trimStart().length
      if (line.startsWith(quotes, indent)) {
        this.#at = from + indent + quotes.length
        return lines.map((one) => one.slice(indent).replace(/\r$/, '')).join('\n')
      }
      lines.push(line)
      from = to + 1
    }
    throw this.#error('this string is not closed')
  }

  /** Starts at the opening delimiter. */
  #quoted(end: string, hasEscapes: boolean): string {
    const start = this.#at
    let value = ''
    for (this.#at += 1; this.#at < this.#text.length;) {
      const character = this.#text[this.#at]
      this.#at += 1
      if (character === end) return value
      value += character === '\\' && hasEscapes ? String.fromCodePoint(this.#escape()) : character
    }
    this.#at = start
    throw this.#error('this quote is not closed')
  }

  /** Starts after the backslash. */
  #escape(): number {
    const [, octal, byte, unicode, control, other] = this.#match(ESCAPE) ?? []
    if (other !== undefined) return ESCAPES[other] ?? other.codePointAt(0) ?? 0
    if (control !== undefined) return control === '?' ? 127 : control.charCodeAt(0) & 31
    const code = octal === undefined ? Number.parseInt(byte ?? unicode ?? '', 16) : Number.parseInt(octal, 8)
    if (!isCodePoint(code)) throw this.#error('invalid escape sequence')
    return code
  }

  #number(): ErlangTerm | undefined {
    const isNegative = this.#skip('-')
    const hasSign = isNegative || this.#skip('+')
    const value = this.#skip('$') ? BigInt(this.#character()) : this.#unsigned()
    if (value === undefined && hasSign) throw this.#expected('a number')
    if (value === undefined) return undefined
    return typeof value === 'bigint' ? integerTerm(isNegative ? -value : value) : isNegative ? 0 - value : value
  }

  #character(): number {
    const code = this.#text.codePointAt(this.#at)
    if (code === undefined) throw this.#expected('a character')
    this.#at += String.fromCodePoint(code).length
    return code === 0x5c ? this.#escape() : code
  }

  #unsigned(): bigint | number | undefined {
    const [written, radix = '10', based, decimal = '', fraction] = this.#match(NUMBER) ?? []
    if (written === undefined) return undefined
    if (written.length > DIGITS_MAX) throw this.#error(`a number has at most ${DIGITS_MAX} digits`)
    if (fraction !== undefined) {
      const float = Number(written.replaceAll('_', ''))
      if (!Number.isFinite(float)) throw this.#error('this number is too large')
      return float
    }
    const digits = Array.from((based ?? decimal).replaceAll('_', ''), (digit) => Number.parseInt(digit, Number(radix)))
    if (Number(radix) < 2 || digits.some(Number.isNaN)) throw this.#error(`invalid number in base ${radix}`)
    return digits.reduce((sum, digit) => sum * BigInt(radix) + BigInt(digit), 0n)
  }

  #atomOrFun(): ErlangTerm | undefined {
    const isQuoted = this.#text[this.#at] === "'"
    const atom = this.#atom()
    const module = atom === 'fun' && !isQuoted ? this.#atom() : undefined
    if (module === undefined) return atom
    this.#expect(':')
    const name = this.#atom()
    this.#expect('/')
    const arity = this.#number()
    if (name === undefined || arity === undefined) throw this.#expected('fun Module:Function/Arity')
    return { tuple: ['fun', module, name, arity] }
  }

  #atom(): string | undefined {
    this.#skipBlanks()
    return this.#text[this.#at] === "'" ? this.#quoted("'", true) : this.#match(ATOM)?.[0]
  }

  #expect(token: string): void {
    if (!this.#skip(token)) throw this.#expected(`"${token}"`)
  }

  #skip(token: string): boolean {
    this.#skipBlanks()
    if (!this.#text.startsWith(token, this.#at)) return false
    this.#at += token.length
    return true
  }

  #skipBlanks(): void {
    const from = this.#at
    while (this.#match(BLANK) !== undefined);
    if (this.#at > from) this.#blanks = { from, to: this.#at }
  }

  /** The position without the blanks that were skipped in order to look at the next token. */
  get #tokenEnd(): number {
    return this.#at === this.#blanks.to ? this.#blanks.from : this.#at
  }

  #match(sticky: RegExp): RegExpExecArray | undefined {
    sticky.lastIndex = this.#at
    const match = sticky.exec(this.#text)
    if (match === null) return undefined
    this.#at += match[0].length
    return match
  }

  #expected(what: string): TermError {
    const next = this.#text[this.#at]
    if (next === undefined) return this.#error(`expected ${what}, but the text ends`)
    return this.#error(`expected ${what}${/[‘’“”„]/.test(next) ? `, but found the typographic quote ${next}` : ''}`)
  }

  #error(text: string): TermError {
    const lines = this.#text.slice(0, this.#at).split(/\r\n|\n|\r/)
    return new TermError(`line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1}: ${text}`)
  }
}
