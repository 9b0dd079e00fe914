/** Converts the settings of Create and CreateSuperStream to queue arguments, which the model validates. */
import { type FieldTable, type FieldValue, longstr } from '@warren/codec'
import type { Properties } from '../wire/field-reader.ts'

const NUMBERS = [
  'max-length-bytes',
  'stream-max-segment-size-bytes',
  'stream-filter-size-bytes',
  'initial-cluster-size',
]
const TEXTS = ['max-age', 'queue-leader-locator', 'stream-compaction-key']

/** As in RabbitMQ, unknown settings are ignored. */
export function streamArguments(settings: Properties): FieldTable {
  const known = [...settings].filter(([name]) => NUMBERS.includes(name) || TEXTS.includes(name))
  return [
    { name: 'x-queue-type', value: longstr('stream') },
    ...known.map(([name, text]) => ({ name: `x-${name}`, value: argumentValue(name, text) })),
  ]
}

/** A number that is malformed stays a text, so that the model refuses it. */
function argumentValue(name: string, text: string): FieldValue {
  if (!NUMBERS.includes(name) || !/^-?\d{1,18}$/.test(text)) return longstr(text)
  return { type: 'long', value: Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text) }
}
