/** What all filters share: their interface, and the values of a message as a filter sees them. */
import { carriedHeader } from '../conversion/carried-properties.ts'
import { headerOffset } from '../conversion/entry-headers.ts'
import { fromFieldValue } from '../conversion/field-values.ts'
import { Property, type Sections } from '../message/sections.ts'
import { bytesEnd, bytesStart, valueEnd } from '../values/encoded.ts'
import { DESCRIBED, isBinary, isText, LIST8 } from '../values/format-codes.ts'
import { integerAt, Reader } from '../values/reader.ts'
import type { Value } from '../values/value.ts'

export interface MessageFilter {
  /** About how often `matches` may read all headers, as a measure of its cost. */
  readonly passes: number
  /** `nowMs` is the wall-clock time, for the SQL function `UTC()`. */
  matches(sections: Sections, nowMs: number): boolean
}

/** A list, map or other value that equals nothing, but is not null. */
export const OPAQUE: unique symbol = Symbol('opaque')

/**
 * Undefined is null or unknown. A string holds bytes as Latin-1, so that text and binaries compare by their bytes. A
 * bigint occurs only beyond the safe integers.
 */
export type Operand = undefined | boolean | number | bigint | string | typeof OPAQUE

/** By the name that the specification gives the field, such as `message-id`. */
export const PROPERTY_INDEXES: ReadonlyMap<string, number> = new Map(
  Object.entries(Property).map(([name, index]) => [
    name.replace(/[A-Z]/g, (upper) => `-${upper.toLowerCase()}`),
    index,
  ]),
)

export function textOperand(text: string): string {
  return Buffer.from(text).toString('latin1')
}

export function operandOf(value: Value): Operand {
  if (value.type === 'null') return undefined
  if (value.type === 'described') return operandOf(value.value)
  if (typeof value.value === 'string') return textOperand(value.value)
  if (ArrayBuffer.isView(value.value)) return Buffer.from(value.value).toString('latin1')
  return typeof value.value === 'object' ? OPAQUE : value.value
}

/** The operand at an offset that `sections` has returned. */
export function operandAt({ buffer, end }: Sections, start: number): Operand {
  if (start < 0) return undefined
  let at = start
  while (buffer[at] === DESCRIBED) at = valueEnd(buffer, at + 1, end)
  const code = buffer[at] as number
  // A compound is not decoded, because a few bytes can stand for a large array.
  if (code >= LIST8) return OPAQUE
  if (isText(code) || isBinary(code)) return buffer.toString('latin1', bytesStart(buffer, at), bytesEnd(buffer, at))
  const integer = integerAt(buffer, code, at + 1)
  return Number.isSafeInteger(integer) ? integer : operandOf(new Reader().reset(buffer, at, end).value())
}

/** An application property, or any header of a message that was published over AMQP 0-9-1. */
export function headerOperand(sections: Sections, name: Buffer): Operand {
  const at = headerOffset(sections, name)
  if (at >= 0) return operandAt(sections, at)
  const carried = carriedHeader(sections, name)
  return carried === undefined ? undefined : operandOf(fromFieldValue(carried))
}

export function isNumeric(operand: Operand): operand is number | bigint {
  return typeof operand === 'number' || typeof operand === 'bigint'
}

/** Numbers of any type are equal by value. */
export function areEqual(left: Operand, right: Operand): boolean {
  return isNumeric(left) && isNumeric(right) ? left <= right && left >= right : left === right && left !== OPAQUE
}
