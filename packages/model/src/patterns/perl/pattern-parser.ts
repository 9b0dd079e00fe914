/** Parses PCRE syntax into pattern nodes. Refuses the features that cannot be matched in linear time. */
import { ANYTHING, type CharacterSet, ignoreCase, NOT_LINE_FEED, single } from './character-set.ts'
import { parseClass } from './class-parser.ts'
import { parseEscape } from './escape-parser.ts'
import type { PatternNode } from './pattern-node.ts'
import { PatternReader } from './pattern-reader.ts'

export { PatternSyntaxError } from './pattern-reader.ts'

const DEPTH_MAX = 100
const QUANTIFIER = /^\{(\d{1,5})(,)?(\d{1,5})?\}/
/** Non-capturing groups, named groups and `(?|`, which only renumbers groups. */
const PLAIN_GROUP = /^(?::|\||P?<[A-Za-z_]\w*>|'[A-Za-z_]\w*')/
const LOOK_AROUND = /^(<?)([=!])/
const OPTIONS = /^([imsxUJ]*)(?:-([imsxUJ]*))?([:)])/
const QUOTED = /^\\Q([\s\S]*?)(?:\\E|$)/
const BLANKS = /^(?:\s|#.*)+/
const NOTHING: PatternNode = { kind: 'sequence', items: [] }

interface Options {
  readonly ignoreCase: boolean
  /** The dot also matches line feeds. */
  readonly dotAll: boolean
  readonly multiline: boolean
  /** Whitespace and comments in the pattern are ignored. */
  readonly extended: boolean
}

/** Throws PatternSyntaxError. */
export function parsePattern(text: string): PatternNode {
  return new Parser(text).parse()
}

class Parser {
  readonly #reader: PatternReader
  #options: Options = { ignoreCase: false, dotAll: false, multiline: false, extended: false }
  #depth = 0

  constructor(text: string) {
    this.#reader = new PatternReader(text)
  }

  parse(): PatternNode {
    const node = this.#choice()
    if (!this.#reader.isDone) throw this.#reader.error('unmatched closing parenthesis')
    return node
  }

  #choice(): PatternNode {
    const options = [this.#sequence()]
    while (this.#reader.skip('|')) options.push(this.#sequence())
    const [only] = options
    return options.length === 1 && only !== undefined ? only : { kind: 'choice', options }
  }

  #sequence(): PatternNode {
    const items: PatternNode[] = []
    for (;;) {
      this.#skipBlanks()
      if (this.#reader.isDone || this.#reader.isAt('|') || this.#reader.isAt(')')) return { kind: 'sequence', items }
      const quoted = this.#reader.skipMatch(QUOTED)
      if (quoted !== undefined) {
        const literal = Array.from(quoted[1] ?? '', (character) =>
          this.#characters(single(character.codePointAt(0) ?? 0)),
        )
        const last = literal.pop()
        items.push(...literal, ...(last === undefined ? [] : [this.#quantified(last)]))
        continue
      }
      const atom = this.#atom()
      if (atom !== undefined) items.push(this.#quantified(atom))
    }
  }

  #skipBlanks(): void {
    if (this.#options.extended) this.#reader.skipMatch(BLANKS)
  }

  /** Returns undefined for a comment or an option change, which take no quantifier. */
  #atom(): PatternNode | undefined {
    const reader = this.#reader
    const { ignoreCase: isCaseIgnored, dotAll, multiline } = this.#options
    if (reader.skip('(')) return this.#group()
    if (reader.skip('[')) return { kind: 'characters', set: parseClass(reader, isCaseIgnored) }
    if (reader.skip('.')) return { kind: 'characters', set: dotAll ? ANYTHING : NOT_LINE_FEED }
    if (reader.skip('^')) return { kind: 'assertion', assertion: multiline ? 'lineStart' : 'start' }
    if (reader.skip('$')) return { kind: 'assertion', assertion: multiline ? 'lineEnd' : 'endOrLastLineFeed' }
    if (reader.skip('\\')) {
      const escaped = parseEscape(reader)
      return escaped.kind === 'characters' ? this.#characters(escaped.set) : escaped
    }
    if (reader.isAt('*') || reader.isAt('+') || reader.isAt('?')) throw reader.error('nothing to repeat')
    return this.#characters(single(reader.take()))
  }

  #characters(set: CharacterSet): PatternNode {
    return { kind: 'characters', set: this.#options.ignoreCase ? ignoreCase(set) : set }
  }

  #quantified(atom: PatternNode): PatternNode {
    this.#skipBlanks()
    const bounds = this.#bounds()
    if (bounds === undefined) return atom
    if (atom.kind === 'assertion') throw this.#reader.error('nothing to repeat')
    const node: PatternNode = { kind: 'repeat', item: atom, ...bounds }
    if (this.#reader.skip('+')) return this.#possessive(node)
    this.#reader.skip('?') // A lazy quantifier matches the same texts.
    if (this.#bounds() !== undefined) throw this.#reader.error('nothing to repeat')
    return node
  }

  /**
   * Rewrites a possessive repeat of one character: either the maximum count matches, or no further such character
   * follows.
   */
  #possessive({ item, min, max }: Extract<PatternNode, { kind: 'repeat' }>): PatternNode {
    if (item.kind !== 'characters') throw this.#reader.error('a possessive quantifier after a group is not supported')
    const noMore: PatternNode = { kind: 'look', item, isBehind: false, isNegative: true }
    if (max === Number.POSITIVE_INFINITY)
      return { kind: 'sequence', items: [{ kind: 'repeat', item, min, max }, noMore] }
    const all: PatternNode = { kind: 'repeat', item, min: max, max }
    if (min === max) return all
    const fewer: PatternNode = { kind: 'sequence', items: [{ kind: 'repeat', item, min, max: max - 1 }, noMore] }
    return { kind: 'choice', options: [all, fewer] }
  }

  #bounds(): { min: number; max: number } | undefined {
    const reader = this.#reader
    if (reader.skip('*')) return { min: 0, max: Number.POSITIVE_INFINITY }
    if (reader.skip('+')) return { min: 1, max: Number.POSITIVE_INFINITY }
    if (reader.skip('?')) return { min: 0, max: 1 }
    const match = reader.skipMatch(QUANTIFIER) // Any other brace is a literal.
    if (match === undefined) return undefined
    const min = Number(match[1])
    const max = match[2] === undefined ? min : match[3] === undefined ? Number.POSITIVE_INFINITY : Number(match[3])
    if (max < min) throw reader.error('numbers out of order in a quantifier')
    return { min, max }
  }

  #group(): PatternNode | undefined {
    const reader = this.#reader
    if (reader.isAt('*')) throw reader.error('this kind of group is not supported')
    if (!reader.skip('?')) return this.#groupBody(this.#options)
    const lookAround = reader.skipMatch(LOOK_AROUND)
    if (lookAround !== undefined) {
      return {
        kind: 'look',
        item: this.#groupBody(this.#options),
        isBehind: lookAround[1] === '<',
        isNegative: lookAround[2] === '!',
      }
    }
    if (reader.skipMatch(PLAIN_GROUP) !== undefined) return this.#groupBody(this.#options)
    if (reader.skip('#')) {
      reader.skipPast(')')
      return undefined
    }
    const changed = reader.skipMatch(OPTIONS)
    if (changed === undefined) throw reader.error('this kind of group is not supported')
    const options = withOptions(withOptions(this.#options, changed[1] ?? '', true), changed[2] ?? '', false)
    if (changed[3] === ':') return this.#groupBody(options)
    this.#options = options // Applies until the end of the enclosing group.
    return undefined
  }

  #groupBody(options: Options): PatternNode {
    this.#depth += 1
    if (this.#depth > DEPTH_MAX) throw this.#reader.error(`groups nested deeper than ${DEPTH_MAX}`)
    const outer = this.#options
    this.#options = options
    const node = this.#choice()
    this.#options = outer
    this.#depth -= 1
    if (!this.#reader.skip(')')) throw this.#reader.error('missing closing parenthesis')
    return node.kind === 'sequence' && node.items.length === 0 ? NOTHING : node
  }
}

/** U and J affect only greediness and names, and are ignored. */
function withOptions(options: Options, letters: string, isOn: boolean): Options {
  return {
    ignoreCase: letters.includes('i') ? isOn : options.ignoreCase,
    multiline: letters.includes('m') ? isOn : options.multiline,
    dotAll: letters.includes('s') ? isOn : options.dotAll,
    extended: letters.includes('x') ? isOn : options.extended,
  }
}
