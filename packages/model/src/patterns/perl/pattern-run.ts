/**
 * Runs a program over a text, from the last position to the first. For each position it computes the states from which
 * the end state is reachable, using the result of the following position. Each state is visited once per position, and
 * each look-around is evaluated once for all positions. O(text * program).
 */
import { assertNever } from '@warren/kernel'
import { contains, WORD } from './character-set.ts'
import type { Assertion } from './pattern-node.ts'
import type { Check, Program } from './pattern-program.ts'

const LINE_FEED = 10

/** Whether the program matches anywhere in the text. */
export function isMatch(program: Program, text: string): boolean {
  const run = new Run(Array.from(text, (character) => character.codePointAt(0) ?? 0))
  return run.matches(program).includes(1)
}

class Run {
  readonly #text: readonly number[]
  /** The cached result of `matches` for each program. */
  readonly #known = new Map<Program, Uint8Array>()

  constructor(text: readonly number[]) {
    this.#text = text
  }

  /** Returns 1 for each position at which the program matches, leftwards if it is reversed. */
  matches(program: Program): Uint8Array {
    const known = this.#known.get(program)
    if (known !== undefined) return known
    const { length } = this.#text
    const matches = new Uint8Array(length + 1)
    let next = new Uint8Array(program.stateCount)
    let live = new Uint8Array(program.stateCount)
    for (let step = 0; step <= length; step += 1) {
      const at = program.isReversed ? step : length - step
      const character = step === 0 ? undefined : this.#text[program.isReversed ? at - 1 : at]
      live.fill(0)
      this.#fill(program, at, character, next, live)
      matches[at] = live[program.start] ?? 0
      ;[next, live] = [live, next]
    }
    this.#known.set(program, matches)
    return matches
  }

  /**
   * Marks in `live` the states that reach the end from position `at`. `next` has those of the position after
   * `character`.
   */
  #fill(program: Program, at: number, character: number | undefined, next: Uint8Array, live: Uint8Array): void {
    const pending = [program.end]
    live[program.end] = 1
    const isIn = program.sets.map((set) => character !== undefined && contains(set, character))
    for (const { state, set, to } of program.takes) {
      if (next[to] !== 1 || isIn[set] !== true) continue
      live[state] = 1
      pending.push(state)
    }
    for (let to = pending.pop(); to !== undefined; to = pending.pop()) {
      for (const { state, check } of program.before[to] ?? []) {
        if (live[state] === 1 || (check !== undefined && !this.#holds(check, at))) continue
        live[state] = 1
        pending.push(state)
      }
    }
  }

  #holds(check: Check, at: number): boolean {
    if (check.kind === 'assertion') return isTrue(check.assertion, this.#text, at)
    return (this.matches(check.program)[at] === 1) !== check.isNegative
  }
}

function isTrue(assertion: Assertion, text: readonly number[], at: number): boolean {
  switch (assertion) {
    case 'start':
      return at === 0
    case 'end':
      return at === text.length
    case 'endOrLastLineFeed':
      return at === text.length || (at === text.length - 1 && text[at] === LINE_FEED)
    case 'lineStart':
      return at === 0 || (text[at - 1] === LINE_FEED && at < text.length)
    case 'lineEnd':
      return at === text.length || text[at] === LINE_FEED
    case 'wordBoundary':
      return isWord(text[at - 1]) !== isWord(text[at])
    case 'noWordBoundary':
      return isWord(text[at - 1]) === isWord(text[at])
    default:
      return assertNever(assertion)
  }
}

function isWord(character: number | undefined): boolean {
  return character !== undefined && contains(WORD, character)
}
