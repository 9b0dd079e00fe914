/**
 * SQL's LIKE without backtracking. The pattern is a bit-parallel automaton with one state per character, so a match
 * takes time proportional to the subject's length times the pattern's length divided by 32.
 */

const ANY_ONE = -1

export class LikePattern {
  /** By code point: the states that it may enter. Other code points use `#anyOne`. */
  readonly #entered = new Map<number, Int32Array>()
  readonly #anyOne: Int32Array
  /** The states that `%` follows, and which therefore stay active. */
  readonly #staying: Int32Array
  readonly #active: Int32Array
  readonly #lastState: number

  /** Returns undefined if the pattern ends with its escape character. */
  static parse(pattern: string, escapeCharacter: string | undefined): LikePattern | undefined {
    const symbols: number[] = []
    const repeats: number[] = []
    let isEscaped = false
    for (const character of pattern) {
      const wasEscaped: boolean = isEscaped
      isEscaped = !wasEscaped && character === escapeCharacter
      if (isEscaped) continue
      if (!wasEscaped && character === '%') repeats.push(symbols.length)
      else symbols.push(!wasEscaped && character === '_' ? ANY_ONE : (character.codePointAt(0) ?? 0))
    }
    return isEscaped ? undefined : new LikePattern(symbols, repeats)
  }

  /** State `n` means that `n` symbols have matched. */
  private constructor(symbols: readonly number[], repeats: readonly number[]) {
    const words = (symbols.length >> 5) + 1
    this.#lastState = symbols.length
    this.#anyOne = new Int32Array(words)
    this.#staying = new Int32Array(words)
    this.#active = new Int32Array(words)
    for (const state of repeats) setBit(this.#staying, state)
    for (const [index, symbol] of symbols.entries()) if (symbol === ANY_ONE) setBit(this.#anyOne, index + 1)
    for (const [index, symbol] of symbols.entries()) {
      if (symbol === ANY_ONE) continue
      const states = this.#entered.get(symbol) ?? this.#anyOne.slice()
      setBit(states, index + 1)
      this.#entered.set(symbol, states)
    }
  }

  /** The number of words that each character of the subject updates. */
  get passes(): number {
    return this.#active.length
  }

  matches(subject: string): boolean {
    const active = this.#active.fill(0)
    active[0] = 1
    for (const character of subject) {
      const entered = this.#entered.get(character.codePointAt(0) ?? 0) ?? this.#anyOne
      let carry = 0
      let anyActive = 0
      for (let word = 0; word < active.length; word += 1) {
        const before = active[word] as number
        const after = (((before << 1) | carry) & (entered[word] as number)) | (before & (this.#staying[word] as number))
        active[word] = after
        anyActive |= after
        carry = before >>> 31
      }
      if (anyActive === 0) return false
    }
    return ((active[this.#lastState >> 5] as number) & (1 << (this.#lastState & 31))) !== 0
  }
}

function setBit(words: Int32Array, bit: number): void {
  words[bit >> 5] = (words[bit >> 5] as number) | (1 << (bit & 31))
}
