/** Equality of field values, for headers exchanges and for the equivalence check of a redeclare. */
import type { FieldTable, FieldValue } from '@warren/codec'
import { type FieldType, tableLookup } from '@warren/codec'

/**
 * Compares by value, not by wire type: byte 1, long 1 and double 1.0 are equal, but the string "1" is not. Inside
 * arrays and tables the types must match too, as in RabbitMQ.
 */
export function equalFieldValues(left: FieldValue, right: FieldValue): boolean {
  switch (left.type) {
    case 'bool':
      return right.type === 'bool' && left.value === right.value
    case 'void':
      return right.type === 'void'
    case 'decimal':
      return right.type === 'decimal' && left.scale === right.scale && left.value === right.value
    case 'longstr':
    case 'binary':
      return (right.type === 'longstr' || right.type === 'binary') && equalStrings(left, right)
    case 'array':
      return right.type === 'array' && equalArrays(left.value, right.value)
    case 'table':
      return right.type === 'table' && equalTables(left.value, right.value)
    default:
      return isNumeric(right) && equalNumbers(left.value, right.value)
  }
}

type StringValue = Extract<FieldValue, { type: 'longstr' | 'binary' }>
type NumericValue = Exclude<
  FieldValue,
  { type: 'bool' | 'void' | 'decimal' | 'longstr' | 'binary' | 'array' | 'table' }
>

function isNumeric(value: FieldValue): value is NumericValue {
  switch (value.type) {
    case 'bool':
    case 'void':
    case 'decimal':
    case 'longstr':
    case 'binary':
    case 'array':
    case 'table':
      return false
    default:
      return true
  }
}

/** Unlike `===`, this compares a bigint with a number by value. False for NaN. */
function equalNumbers(left: number | bigint, right: number | bigint): boolean {
  return left <= right && left >= right
}

function equalStrings(left: StringValue, right: StringValue): boolean {
  if (isText(left) && isText(right)) return left.value === right.value
  return Buffer.compare(stringBytes(left), stringBytes(right)) === 0
}

function isText(value: StringValue): value is StringValue & { readonly type: 'longstr'; readonly value: string } {
  return value.type === 'longstr' && value.bytes === undefined
}

function stringBytes(value: StringValue): Uint8Array {
  if (value.type === 'binary') return value.value
  return value.bytes ?? Buffer.from(value.value)
}

function equalArrays(left: readonly FieldValue[], right: readonly FieldValue[]): boolean {
  return left.length === right.length && left.every((value, i) => equalTyped(value, right[i]))
}

function equalTables(left: FieldTable, right: FieldTable): boolean {
  return (
    left.length === right.length &&
    left.every((entry, i) => entry.name === right[i]?.name && equalTyped(entry.value, right[i]?.value))
  )
}

function equalTyped(left: FieldValue, right: FieldValue | undefined): boolean {
  return right !== undefined && left.type === right.type && equalFieldValues(left, right)
}

/** An argument that differs. A side that lacks it is undefined. */
export interface Difference {
  readonly argument: string
  readonly received: FieldValue | undefined
  readonly current: FieldValue | undefined
}

export function differentValue(
  argument: string,
  received: FieldValue | undefined,
  current: FieldValue | undefined,
): Difference | undefined {
  return areEquivalent(received, current) ? undefined : { argument, received, current }
}

export function differentArgument(argument: string, received: FieldTable, current: FieldTable): Difference | undefined {
  return differentValue(argument, tableLookup(received, argument), tableLookup(current, argument))
}

/** All integer types are equivalent (byte 100 equals long 100), but an integer never equals a float. */
function areEquivalent(left: FieldValue | undefined, right: FieldValue | undefined): boolean {
  if (left === undefined || right === undefined) return left === right
  return isFloat(left.type) === isFloat(right.type) && equalFieldValues(left, right)
}

function isFloat(type: FieldType): boolean {
  return type === 'float' || type === 'double'
}

/** True only for tables with the same encoding. May be false for equal values of rare types. */
export function isIdenticalTable(one: FieldTable, other: FieldTable): boolean {
  const isIdenticalEntry = ({ name, value }: FieldTable[number], i: number): boolean => {
    const entry = other[i]
    return entry?.name === name && isIdenticalValue(entry.value, value)
  }
  return one === other || (one.length === other.length && one.every(isIdenticalEntry))
}

export function isIdenticalValue(one: FieldValue, other: FieldValue): boolean {
  if (one.type === 'table' && other.type === 'table') return isIdenticalTable(one.value, other.value)
  const isPlain = Object.keys(one).length === 2 && Object.keys(other).length === 2
  return isPlain && one.type === other.type && 'value' in one && 'value' in other && Object.is(one.value, other.value)
}
