/**
 * JSON that keeps 64-bit integers exact. Text from outside is first checked by a scan that builds no value, so the
 * limits apply before memory is spent. A second pass then builds the value. Both take linear time.
 */
import { fail, ok, type Result } from '../result.ts'
import { buildJson } from './json-build.ts'
import { isLongInteger, type JsonLimits, type JsonProblem, scanJson } from './json-scan.ts'

/** An integer is a `bigint` only if a `number` cannot hold it and it fits in 64 signed bits. */
export type ExactJson =
  null | boolean | number | bigint | string | readonly ExactJson[] | { readonly [name: string]: ExactJson }

/**
 * The depth is above that of any field table inside a document, so the table's own limit is the one reported. The
 * number of values allows definitions with several hundred thousand queues and bindings.
 */
const JSON_LIMITS: JsonLimits = { depthMax: 128, valuesMax: 5_000_000, costlyMax: 2_000_000 }

/** 2^53 has 16 digits. Text without such a run of digits needs no reviver, which is several times slower. */
const LONG_DIGIT_RUN = /\d{16}/

/**
 * Parses text from outside. Refuses what could only be kept by changing it: unpaired surrogates, numbers that overflow
 * a double, and integers beyond 64 bits that a double would round. `__proto__` is an ordinary key.
 */
export function parseJson(text: string, limits: Partial<JsonLimits> = {}): Result<ExactJson, JsonProblem> {
  const scan = scanJson(text, { ...JSON_LIMITS, ...limits })
  if (!scan.ok) return fail(scan.error)
  return ok(scan.value.hasLargeIntegers ? (buildJson(text, scan.value.longArrays) as ExactJson) : JSON.parse(text))
}

/** Parses text that Warren wrote itself, without limits. Throws SyntaxError. */
export function parseTrustedJson(text: string): ExactJson {
  return LONG_DIGIT_RUN.test(text) ? JSON.parse(text, reviveInteger) : JSON.parse(text)
}

/** As `JSON.stringify`, and writes a `bigint` with all its digits. */
export function stringifyJson(value: unknown, indent?: number): string {
  try {
    return JSON.stringify(value, undefined, indent)
  } catch (error) {
    // A replacer makes every value slower to write, so it is used only after a bigint has been met.
    if (!(error instanceof TypeError)) throw error
    return JSON.stringify(value, replaceInteger, indent)
  }
}

function reviveInteger(_name: string, value: unknown, context?: { readonly source?: string }): unknown {
  if (typeof value !== 'number' || Number.isSafeInteger(value)) return value
  const source = context?.source ?? ''
  return isLongInteger(source) ? BigInt(source) : value
}

function replaceInteger(_name: string, value: unknown): unknown {
  return typeof value === 'bigint' ? exactJsonInteger(value) : value
}

/** A value that `JSON.stringify` writes with all the digits of the integer. */
export function exactJsonInteger(value: bigint): unknown {
  return JSON.rawJSON(String(value))
}
