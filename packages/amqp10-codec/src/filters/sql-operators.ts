/** The operators of SQL filters. An unknown operand gives an unknown result, except where logic decides without it. */
import { areEqual, isNumeric, type Operand } from './message-filter.ts'

export type Operator = (left: Operand, right: Operand) => Operand
type Ordered = number | bigint | string

export const COMPARISONS: Readonly<Record<'=' | '<>' | '<' | '<=' | '>' | '>=', Operator>> = {
  '=': (left, right) => (left === undefined || right === undefined ? undefined : areEqual(left, right)),
  '<>': (left, right) => (left === undefined || right === undefined ? undefined : !areEqual(left, right)),
  '<': ordering((left, right) => left < right),
  '<=': ordering((left, right) => left <= right),
  '>': ordering((left, right) => left > right),
  '>=': ordering((left, right) => left >= right),
}

export const SUMS: Readonly<Record<string, Operator>> = {
  '+': arithmetic(
    (left, right) => left + right,
    (left, right) => left + right,
  ),
  '-': arithmetic(
    (left, right) => left - right,
    (left, right) => left - right,
  ),
}

export const PRODUCTS: Readonly<Record<string, Operator>> = {
  '*': arithmetic(
    (left, right) => left * right,
    (left, right) => left * right,
  ),
  '/': (left, right) => (isNumeric(left) && isNumeric(right) && right !== 0 ? Number(left) / Number(right) : undefined),
  '%': (left, right) =>
    isInteger(left) && isInteger(right) && right !== 0 ? exact(BigInt(left) % BigInt(right)) : undefined,
}

export const AND: Operator = (left, right) => {
  if (left === false || right === false) return false
  return left === true && right === true ? true : undefined
}

export const OR: Operator = (left, right) => {
  if (left === true || right === true) return true
  return left === false && right === false ? false : undefined
}

/** A number if that is exact. */
export function exact(value: bigint): number | bigint {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value
}

/** Values of different types are not ordered. */
function ordering(holds: (left: Ordered, right: Ordered) => boolean): Operator {
  return (left, right) => {
    if (left === undefined || right === undefined) return undefined
    if (isNumeric(left) && isNumeric(right)) return holds(left, right)
    return typeof left === 'string' && typeof right === 'string' && holds(left, right)
  }
}

function arithmetic(
  ofNumbers: (left: number, right: number) => number,
  ofIntegers: (left: bigint, right: bigint) => bigint,
): Operator {
  return (left, right) => {
    if (!isNumeric(left) || !isNumeric(right)) return undefined
    const result = ofNumbers(Number(left), Number(right))
    const isExact = Number.isSafeInteger(result) && typeof left === 'number' && typeof right === 'number'
    return !isExact && isInteger(left) && isInteger(right) ? exact(ofIntegers(BigInt(left), BigInt(right))) : result
  }
}

function isInteger(operand: Operand): operand is number | bigint {
  return typeof operand === 'bigint' || Number.isSafeInteger(operand)
}
