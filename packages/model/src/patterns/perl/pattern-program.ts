/** Compiles pattern nodes into a non-deterministic automaton, which is run backwards from its end state. */
import { assertNever } from '@warren/kernel'
import type { CharacterSet } from './character-set.ts'
import type { Assertion, PatternNode } from './pattern-node.ts'

/** A zero-width condition that depends only on the position in the text. */
export type Check =
  | { readonly kind: 'assertion'; readonly assertion: Assertion }
  | { readonly kind: 'look'; readonly program: Program; readonly isNegative: boolean }

/** A transition from `state` to `to` that consumes one character of the set. */
interface Take {
  readonly state: number
  /** Index in the program's sets. */
  readonly set: number
  readonly to: number
}

export interface Program {
  /** True for a look-behind, which consumes characters leftwards. */
  readonly isReversed: boolean
  readonly stateCount: number
  readonly start: number
  readonly end: number
  readonly takes: readonly Take[]
  readonly sets: readonly CharacterSet[]
  /** For each state, the states with an empty transition to it, and the `check` that the transition requires. */
  readonly before: readonly (readonly { readonly state: number; readonly check: Check | undefined }[])[]
}

/** Includes the states of look-arounds. With a text of 255 bytes this bounds a match to about a million steps. */
const STATES_MAX = 4096

export class ProgramTooLargeError extends Error {
  override readonly name = 'ProgramTooLargeError'
}

/** Expands counted repeats, and throws ProgramTooLargeError if the result is too large. */
export function compileProgram(node: PatternNode): Program {
  return new Compiler({ count: 0 }, false).compile(node)
}

class Compiler {
  /** The number of states in all programs of the pattern. */
  readonly #total: { count: number }
  readonly #isReversed: boolean
  readonly #takes: Take[] = []
  readonly #sets = new Map<CharacterSet, number>()
  readonly #before: { state: number; check: Check | undefined }[][] = []

  constructor(total: { count: number }, isReversed: boolean) {
    this.#total = total
    this.#isReversed = isReversed
  }

  compile(node: PatternNode): Program {
    const end = this.#state()
    const start = this.#emit(node, end)
    const [takes, before, sets] = [this.#takes, this.#before, [...this.#sets.keys()]]
    return { isReversed: this.#isReversed, stateCount: before.length, start, end, takes, sets, before }
  }

  /** Emits `node` followed by the state `next`, and returns its entry state. */
  #emit(node: PatternNode, next: number): number {
    switch (node.kind) {
      case 'characters': {
        const state = this.#state()
        const set = this.#sets.get(node.set) ?? this.#sets.size
        this.#sets.set(node.set, set)
        this.#takes.push({ state, set, to: next })
        return state
      }
      case 'sequence':
        return (this.#isReversed ? node.items : node.items.toReversed()).reduce(
          (to, item) => this.#emit(item, to),
          next,
        )
      case 'choice':
        return this.#fork(node.options.map((option) => this.#emit(option, next)))
      case 'repeat':
        return this.#emitRepeat(node.item, node.min, node.max, next)
      case 'assertion':
        return this.#check({ kind: 'assertion', assertion: node.assertion }, next)
      case 'look': {
        const program = new Compiler(this.#total, node.isBehind).compile(node.item)
        return this.#check({ kind: 'look', program, isNegative: node.isNegative }, next)
      }
      default:
        return assertNever(node)
    }
  }

  #emitRepeat(item: PatternNode, min: number, max: number, next: number): number {
    let to = next
    if (max === Number.POSITIVE_INFINITY) {
      to = this.#state()
      this.#connect(to, next)
      this.#connect(to, this.#emit(item, to))
    }
    for (let i = min; i < max && max !== Number.POSITIVE_INFINITY; i += 1) {
      const state = this.#emit(item, to)
      if (state === to) break // The item is empty. Nested counts would multiply without ever reaching the state limit.
      to = this.#fork([state, next])
    }
    for (let i = 0; i < min; i += 1) {
      const state = this.#emit(item, to)
      if (state === to) break
      to = state
    }
    return to
  }

  #fork(targets: readonly number[]): number {
    const state = this.#state()
    for (const target of targets) this.#connect(state, target)
    return state
  }

  #check(check: Check, next: number): number {
    const state = this.#state()
    this.#connect(state, next, check)
    return state
  }

  #connect(state: number, to: number, check?: Check): void {
    this.#before[to]?.push({ state, check })
  }

  #state(): number {
    this.#total.count += 1
    if (this.#total.count > STATES_MAX) throw new ProgramTooLargeError('too large after expanding its repeats')
    return this.#before.push([]) - 1
  }
}
