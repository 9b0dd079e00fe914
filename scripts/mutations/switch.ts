/**
 * The functions that instrumented code calls at each mutation. At most one mutation is active in a process, and the
 * others leave the code's behaviour as it is. A mutation is *reached* when it would change a value or skip a statement.
 * A test that does not reach a mutation runs the same with it, so that test need not be run for it.
 */
import { readFileSync } from 'node:fs'

/** Names a file that contains the number of the active mutation, or `NO_MUTATION`. */
export const ACTIVE_FILE_VARIABLE = 'WARREN_MUTATION_FILE'
export const NO_MUTATION = -1

const OPERATIONS = {
  '<': (left: number, right: number) => left < right,
  '<=': (left: number, right: number) => left <= right,
  '>': (left: number, right: number) => left > right,
  '>=': (left: number, right: number) => left >= right,
  '+': (left: number, right: number) => left + right,
  '-': (left: number, right: number) => left - right,
}
export type Operator = keyof typeof OPERATIONS

const activeFile = process.env[ACTIVE_FILE_VARIABLE]
const active = activeFile === undefined ? NO_MUTATION : Number(readFileSync(activeFile, 'utf8'))
export const reached = new Set<number>()
/** A worker loads each module once, so any of its later test files may depend on the code that ran then. */
export const reachedWhileLoading = new Set<number>()

export function value<Value>(mutation: number, mutated: Value, original: Value): Value {
  if (Object.is(mutated, original)) return original
  reached.add(mutation)
  return mutation === active ? mutated : original
}

export function condition(mutation: number, mutated: boolean, original: unknown): unknown {
  return Boolean(original) === mutated ? original : value<unknown>(mutation, mutated, original)
}

export function binary(mutation: number, mutated: Operator, left: number, original: Operator, right: number): unknown {
  return value(mutation, OPERATIONS[mutated](left, right), OPERATIONS[original](left, right))
}

export function extreme(mutation: number, original: 'min' | 'max', ...numbers: number[]): number {
  return value(mutation, Math[original === 'min' ? 'max' : 'min'](...numbers), Math[original](...numbers))
}
