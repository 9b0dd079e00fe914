/** The values of one message for JMS selectors. Each is decoded once, however many identifiers and selectors read it. */
import { decodeTableBody } from '@warren/codec'
import { type CarriedProperties, readCarriedProperties } from '../conversion/carried-properties.ts'
import { fromFieldValue } from '../conversion/field-values.ts'
import type { Sections } from '../message/sections.ts'
import { bytesStart, valueEnd } from '../values/encoded.ts'
import { isText } from '../values/format-codes.ts'
import { headerOperand, type Operand, operandAt, operandOf } from './message-filter.ts'

/** This many searches through the headers cost less than an index. */
const SEARCHES_MAX = 4
const VALUES = new WeakMap<Sections, SelectorValues>()

export class SelectorValues {
  readonly #sections: Sections
  readonly #scanCount: number
  readonly #operands = new Map<string, Operand>()
  /** By name, read as Latin-1. */
  #index: Map<string, () => Operand> | undefined = undefined

  /** For the message that `sections` scanned last. */
  static of(sections: Sections): SelectorValues {
    let values = VALUES.get(sections)
    if (values === undefined || values.#scanCount !== sections.scanCount) {
      values = new SelectorValues(sections)
      VALUES.set(sections, values)
    }
    return values
  }

  private constructor(sections: Sections) {
    this.#sections = sections
    this.#scanCount = sections.scanCount
  }

  /** Calls `read` only for the first use of the identifier. */
  operand(identifier: string, read: (sections: Sections, nowMs: number) => Operand): Operand {
    if (!this.#operands.has(identifier)) this.#operands.set(identifier, read(this.#sections, 0))
    return this.#operands.get(identifier)
  }

  /** Has the result of `headerOperand`. */
  header(name: Buffer): Operand {
    const sections = this.#sections
    if (this.#operands.size < SEARCHES_MAX) return headerOperand(sections, name)
    this.#index ??= indexHeaders(sections)
    return this.#index.get(name.toString('latin1'))?.()
  }
}

/** The first entry of a name takes precedence. */
function indexHeaders(sections: Sections): Map<string, () => Operand> {
  const { buffer } = sections
  const index = new Map<string, () => Operand>()
  const addMap = (section: number, end: number, prefix: string): void => {
    for (let key = section < 0 ? end : sections.entriesOf(section); key < end;) {
      const value = valueEnd(buffer, key, end)
      const name = isText(buffer[key]) ? buffer.toString('latin1', bytesStart(buffer, key), value) : undefined
      if (name?.startsWith(prefix) === true && !index.has(name)) index.set(name, () => operandAt(sections, value))
      key = valueEnd(buffer, value, end)
    }
  }
  addMap(sections.messageAnnotations, sections.messageAnnotationsEnd, 'x-')
  addMap(sections.applicationProperties, sections.applicationPropertiesEnd, '')
  const carried = readCarriedProperties(sections)
  if (carried === undefined) return index
  for (const { name, start, end } of carried.headers)
    if (!index.has(name)) index.set(name, () => carriedOperand(carried, start, end))
  return index
}

function carriedOperand({ buffer }: CarriedProperties, start: number, end: number): Operand {
  const decoded = decodeTableBody(buffer, start, end)
  const entry = decoded.ok ? decoded.value[0] : undefined
  return entry === undefined ? undefined : operandOf(fromFieldValue(entry.value))
}
