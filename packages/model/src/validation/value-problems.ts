/** Checks of single values in a command. Each function returns the problem as the end of a sentence, or undefined. */
import { type FieldTable, type FieldValue, TABLE_DEPTH_MAX } from '@warren/codec'
import { NAME_BYTES_MAX } from '../schema/names.ts'

/** The same as for field tables, so that JSON arguments and JSON parameters have one limit. */
const JSON_DEPTH_MAX = TABLE_DEPTH_MAX
const TOO_DEEP = `must not be nested more than ${TABLE_DEPTH_MAX} levels deep`
/** Longer values are abbreviated in error texts. */
const QUOTED_LENGTH_MAX = 40

const INTEGER_RANGES: { readonly [type in FieldValue['type']]?: readonly [min: bigint, max: bigint] } = {
  byte: [-(2n ** 7n), 2n ** 7n - 1n],
  unsignedbyte: [0n, 2n ** 8n - 1n],
  short: [-(2n ** 15n), 2n ** 15n - 1n],
  unsignedshort: [0n, 2n ** 16n - 1n],
  signedint: [-(2n ** 31n), 2n ** 31n - 1n],
  unsignedint: [0n, 2n ** 32n - 1n],
  decimal: [0n, 2n ** 32n - 1n],
  long: [-(2n ** 63n), 2n ** 63n - 1n],
  timestamp: [0n, 2n ** 64n - 1n],
}

/** Half of a surrogate pair, which JSON can express as `\ud83d`, has no UTF-8 encoding. */
export function textProblem(text: string): string | undefined {
  return text.isWellFormed() ? undefined : 'must be valid Unicode text, but contains an unpaired surrogate'
}

export function lengthProblem(text: string, bytesMax: number): string | undefined {
  const bytes = Buffer.byteLength(text)
  return bytes <= bytesMax ? undefined : `must not be longer than ${bytesMax} bytes, but has ${bytes}`
}

export function integerProblem(value: number): string | undefined {
  if (Number.isSafeInteger(value)) return undefined
  return `must be an integer from -${Number.MAX_SAFE_INTEGER} to ${Number.MAX_SAFE_INTEGER}`
}

/** Finds everything that the table encoder would truncate or wrap, or that the decoder would reject. */
export function tableProblem(table: FieldTable, depth = 1): string | undefined {
  if (depth > TABLE_DEPTH_MAX) return TOO_DEEP
  for (const { name, value } of table) {
    const nameProblem = textProblem(name) ?? lengthProblem(name, NAME_BYTES_MAX)
    if (nameProblem !== undefined) return `have a key ${quoted(name)} that ${nameProblem}`
    const problem = fieldProblem(name, value, depth)
    if (problem !== undefined) return problem
  }
  return undefined
}

function fieldProblem(key: string, field: FieldValue, depth: number): string | undefined {
  if (field.type === 'table') return tableProblem(field.value, depth + 1)
  if (field.type === 'array') {
    if (depth + 1 > TABLE_DEPTH_MAX) return TOO_DEEP
    for (const item of field.value) {
      const problem = fieldProblem(key, item, depth + 1)
      if (problem !== undefined) return problem
    }
    return undefined
  }
  const problem = scalarProblem(field)
  return problem === undefined ? undefined : `have a value for ${quoted(key)} that ${problem}`
}

function scalarProblem(field: FieldValue): string | undefined {
  if (field.type === 'longstr') return textProblem(field.value)
  const range = INTEGER_RANGES[field.type]
  if (range === undefined || field.type === 'void') return undefined
  const { value } = field
  const [min, max] = range
  const isInteger = typeof value === 'bigint' || (typeof value === 'number' && Number.isSafeInteger(value))
  return isInteger && value >= min && value <= max ? undefined : `must be an integer from ${min} to ${max}`
}

/** `value` is the result of `JSON.parse`. */
export function jsonProblem(value: unknown, depth = 1): string | undefined {
  if (typeof value === 'string') return textProblem(value)
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : 'contains a number that is out of range'
  if (typeof value !== 'object' || value === null) return undefined
  if (depth > JSON_DEPTH_MAX) return TOO_DEEP
  for (const [key, inner] of Object.entries(value)) {
    const problem = textProblem(key) ?? jsonProblem(inner, depth + 1)
    if (problem !== undefined) return problem
  }
  return undefined
}

function quoted(text: string): string {
  const shown = text.length > QUOTED_LENGTH_MAX ? `${text.slice(0, QUOTED_LENGTH_MAX)}...` : text
  return `'${shown.toWellFormed()}'`
}
