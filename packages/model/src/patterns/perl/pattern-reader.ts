/** A cursor over the text of a pattern. */

/** Aborts parsing. `compilePerlPattern` converts it to a result. */
export class PatternSyntaxError extends Error {
  override readonly name = 'PatternSyntaxError'
}

export class PatternReader {
  readonly #text: string
  #at = 0

  constructor(text: string) {
    this.#text = text
  }

  get isDone(): boolean {
    return this.#at >= this.#text.length
  }

  isAt(text: string): boolean {
    return this.#text.startsWith(text, this.#at)
  }

  /** Consumes `text` and returns true if it is next. */
  skip(text: string): boolean {
    if (!this.isAt(text)) return false
    this.#at += text.length
    return true
  }

  /** `expression` must begin with `^`. */
  skipMatch(expression: RegExp): RegExpExecArray | undefined {
    const match = expression.exec(this.#text.slice(this.#at))
    if (match === null) return undefined
    this.#at += match[0].length
    return match
  }

  skipPast(text: string): void {
    const end = this.#text.indexOf(text, this.#at)
    if (end < 0) throw this.error(`missing ${text}`)
    this.#at = end + text.length
  }

  /** Consumes and returns the next code point. */
  take(): number {
    const codePoint = this.#text.codePointAt(this.#at)
    if (codePoint === undefined) throw this.error('unexpected end of pattern')
    this.#at += codePoint > 0xffff ? 2 : 1
    return codePoint
  }

  error(reason: string): PatternSyntaxError {
    return new PatternSyntaxError(`${reason} at offset ${this.#at}`)
  }
}
