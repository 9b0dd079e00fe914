/**
 * Compiles a SQL filter expression to closures, by recursive descent. The grammar is that of RabbitMQ 4.2's AMQP 1.0 SQL
 * filter, from the lowest precedence to the highest: OR, AND, NOT, comparisons with LIKE, IN and IS NULL, sums, products,
 * signs. A message matches if the expression is true, and not if it is false or unknown. JMS selectors are a `Dialect` of it.
 */
import { fail, ok, type Result } from '@warren/kernel'
import { HeaderField, type Sections } from '../message/sections.ts'
import { LikePattern } from './like-pattern.ts'
import {
  headerOperand,
  isNumeric,
  type MessageFilter,
  type Operand,
  operandAt,
  PROPERTY_INDEXES,
  textOperand,
} from './message-filter.ts'
import { AND, COMPARISONS, exact, type Operator, OR, PRODUCTS, SUMS } from './sql-operators.ts'
import { type Lexicon, SQL_LEXICON, type Token, tokenize } from './sql-tokens.ts'

export type Expression = (sections: Sections, nowMs: number) => Operand

export interface Dialect {
  readonly lexicon: Lexicon
  readonly comparisons: Readonly<Record<'=' | '<=' | '>=', Operator>>
  /** Converts the result of an expression before arithmetic is applied to it. */
  readonly asNumber: (operand: Expression) => Expression
  /** Whether a pattern may be matched, which takes this many steps. If not, its result is unknown. */
  readonly allowsSteps?: (steps: number) => boolean
  /** Undefined for a field that is not supported. */
  readonly fieldOf: (identifier: string) => Expression | undefined
}

export const DEFAULT_PRIORITY = 4 // AMQP 1.0 §3.2.1.
/** Bounds the parser's recursion. No expression within RabbitMQ's limit of 200 tokens is deeper. */
const PARENTHESES_MAX = 100
const UNKNOWN: Expression = () => undefined

const SQL: Dialect = { lexicon: SQL_LEXICON, comparisons: COMPARISONS, asNumber: (operand) => operand, fieldOf }

export function parseSqlFilter(text: string): Result<MessageFilter, string> {
  return parseDialect(text, SQL)
}

export function parseDialect(text: string, dialect: Dialect): Result<MessageFilter, string> {
  const tokens = tokenize(text, dialect.lexicon)
  if (!tokens.ok) return tokens
  const parser = new SqlParser(tokens.value, dialect)
  const expression = parser.whole()
  if (parser.error !== undefined) return fail(parser.error)
  return ok({ passes: parser.passes, matches: (sections, nowMs) => expression(sections, nowMs) === true })
}

class SqlParser {
  /** After the first error no token is accepted, so that every rule returns. */
  error: string | undefined = undefined
  passes = 0
  readonly #tokens: readonly Token[]
  readonly #dialect: Dialect
  #position = 0
  #depth = 0

  constructor(tokens: readonly Token[], dialect: Dialect) {
    this.#dialect = dialect
    this.#tokens = tokens
  }

  whole(): Expression {
    const expression = this.#or()
    if (this.#position < this.#tokens.length) this.#expected('the end of the expression')
    return expression
  }

  #or(): Expression {
    return this.#chain({ OR }, () => this.#chain({ AND }, () => this.#not()))
  }

  #not(): Expression {
    return this.#accept('NOT') ? negated(this.#not()) : this.#comparison()
  }

  #comparison(): Expression {
    const left = this.#sum()
    const operator = this.#operator(this.#dialect.comparisons)
    if (operator !== undefined) return applied(operator, left, this.#sum())
    if (this.#accept('IS')) {
      const isNegated = this.#accept('NOT')
      this.#expect('NULL')
      return (sections, nowMs) => (left(sections, nowMs) === undefined) !== isNegated
    }
    const isNegated = this.#accept('NOT')
    const test = this.#accept('LIKE')
      ? this.#like(left)
      : this.#accept('IN')
        ? this.#in(left)
        : this.#accept('BETWEEN')
          ? this.#between(left)
          : undefined
    if (test === undefined) return isNegated ? this.#expected('LIKE or IN') : left
    return isNegated ? negated(test) : test
  }

  #like(subject: Expression): Expression {
    const text = this.#take('string')
    if (text === undefined) return this.#expected('a pattern')
    const escapeCharacter = this.#accept('ESCAPE') ? (this.#take('string') ?? '') : undefined
    if (escapeCharacter !== undefined && [...escapeCharacter].length !== 1)
      return this.#fail('ESCAPE takes one character')
    const pattern = LikePattern.parse(text, escapeCharacter)
    if (pattern === undefined) return this.#fail('the pattern ends with its escape character')
    this.passes += pattern.passes
    const { allowsSteps } = this.#dialect
    return (sections, nowMs) => {
      const bytes = subject(sections, nowMs)
      if (typeof bytes !== 'string' || allowsSteps?.(bytes.length * pattern.passes) === false) return undefined
      return pattern.matches(Buffer.from(bytes, 'latin1').toString())
    }
  }

  #between(subject: Expression): Expression {
    const { '>=': isAtLeast, '<=': isAtMost } = this.#dialect.comparisons
    const low = this.#sum()
    this.#expect('AND')
    const high = this.#sum()
    return (sections, nowMs) => {
      const value = subject(sections, nowMs)
      return AND(isAtLeast(value, low(sections, nowMs)), isAtMost(value, high(sections, nowMs)))
    }
  }

  #in(subject: Expression): Expression {
    this.#expect('(')
    const { '=': equals } = this.#dialect.comparisons
    const candidates = [this.#sum()]
    while (this.#accept(',')) candidates.push(this.#sum())
    this.#expect(')')
    return (sections, nowMs) => {
      const value = subject(sections, nowMs)
      return value === undefined
        ? undefined
        : candidates.some((candidate) => equals(value, candidate(sections, nowMs)) === true)
    }
  }

  #sum(): Expression {
    const { asNumber } = this.#dialect
    return this.#chain(SUMS, () => this.#chain(PRODUCTS, () => this.#signed(), asNumber), asNumber)
  }

  #signed(): Expression {
    const isNegative = this.#accept('-')
    if (!isNegative && !this.#accept('+')) return this.#primary()
    const operand = this.#dialect.asNumber(this.#primary())
    return (sections, nowMs) => {
      const value = operand(sections, nowMs)
      if (!isNumeric(value)) return undefined
      return isNegative ? -value : value
    }
  }

  #primary(): Expression {
    if (this.#accept('(')) {
      this.#depth += 1
      if (this.#depth > PARENTHESES_MAX) return this.#fail(`more than ${PARENTHESES_MAX} nested parentheses`)
      const inner = this.#or()
      this.#depth -= 1
      this.#expect(')')
      return inner
    }
    if (this.#accept('UTC()')) return (_sections, nowMs) => nowMs
    const identifier = this.#take('identifier')
    if (identifier !== undefined) {
      this.passes += 1
      return this.#dialect.fieldOf(identifier) ?? this.#fail(`unsupported field '${identifier.replace(/^a\./, '')}'`)
    }
    const value = this.#literal()
    return value === undefined ? this.#expected('a value') : () => value
  }

  #literal(): Operand {
    if (this.#accept('TRUE')) return true
    if (this.#accept('FALSE')) return false
    const number = this.#take('number')
    if (number !== undefined) return /^\d+$/.test(number) ? exact(BigInt(number)) : Number(number)
    const hex = this.#take('binary')
    if (hex !== undefined) return Buffer.from(hex, 'hex').toString('latin1')
    const text = this.#take('string')
    return text === undefined ? undefined : textOperand(text)
  }

  /** Operands joined by left-associative operators. */
  #chain(
    operators: Readonly<Record<string, Operator>>,
    operand: () => Expression,
    convert = (each: Expression) => each,
  ): Expression {
    let left = operand()
    for (let operator = this.#operator(operators); operator !== undefined; operator = this.#operator(operators)) {
      left = applied(operator, convert(left), convert(operand()))
    }
    return left
  }

  #operator(operators: Readonly<Record<string, Operator>>): Operator | undefined {
    const word = Object.keys(operators).find((candidate) => this.#accept(candidate))
    return word === undefined ? undefined : operators[word]
  }

  #take(kind: Token['kind']): string | undefined {
    const token = this.#tokens[this.#position]
    if (this.error !== undefined || token?.kind !== kind) return undefined
    this.#position += 1
    return token.text
  }

  #accept(word: string): boolean {
    return this.#tokens[this.#position]?.text === word && this.#take('word') !== undefined
  }

  #expect(word: string): void {
    if (!this.#accept(word)) this.#expected(word)
  }

  #expected(wanted: string): Expression {
    const token = this.#tokens[this.#position]
    const text = token?.kind === 'identifier' ? token.text.replace(/^a\./, '') : token?.text
    return this.#fail(
      `expected ${wanted}, found ${text === undefined ? 'the end of the expression' : `'${text.slice(0, 20)}'`}`,
    )
  }

  #fail(error: string): Expression {
    this.error ??= error
    return UNKNOWN
  }
}

function applied(operator: Operator, left: Expression, right: Expression): Expression {
  return (sections, nowMs) => operator(left(sections, nowMs), right(sections, nowMs))
}

function negated(operand: Expression): Expression {
  return (sections, nowMs) => {
    const value = operand(sections, nowMs)
    return typeof value === 'boolean' ? !value : undefined
  }
}

function fieldOf(identifier: string): Expression | undefined {
  const section = identifier.slice(0, identifier.indexOf('.'))
  const name = identifier.slice(section.length + 1)
  if (section === 'a' || section === 'application_properties') {
    const bytes = Buffer.from(name)
    return (sections) => headerOperand(sections, bytes)
  }
  if ((section === 'h' || section === 'header') && name === 'priority') {
    return (sections) => operandAt(sections, sections.headerField(HeaderField.priority)) ?? DEFAULT_PRIORITY
  }
  const index =
    section === 'p' || section === 'properties' ? PROPERTY_INDEXES.get(name.replaceAll('_', '-')) : undefined
  return index === undefined ? undefined : (sections) => operandAt(sections, sections.property(index))
}
