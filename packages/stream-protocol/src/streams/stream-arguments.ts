/** Converts the settings of Create and CreateSuperStream to queue arguments, which the model validates. */
import { type FieldTable, type FieldValue, longstr } from '@warren/codec'
import type { Properties } from '../wire/field-reader.ts'

const NUMBERS = [
  'max-length-bytes',
  'stream-max-segment-size-bytes',
  'stream-filter-size-bytes',
  'initial-cluster-size',
  'stream-initial-offset',
]
const TEXTS = ['max-age', 'queue-leader-locator', 'stream-compaction-key']

/** RabbitMQ accepts an age that it cannot use, such as `7d` or `0s`, and then removes nothing by age. */
const AGE = /^0*[1-9]\d*[YMDhms]$/
/** RabbitMQ accepts negative sizes too. Ignoring them removes no message. */
const SIZES = ['max-length-bytes', 'stream-max-segment-size-bytes']

/** As in RabbitMQ, unknown settings are ignored. */
export function streamArguments(settings: Properties, ignored: (name: string, text: string) => void): FieldTable {
  const known = [...settings].filter(([name, text]) => {
    const isIgnored = name === 'max-age' ? !AGE.test(text) : SIZES.includes(name) && /^-\d+$/.test(text)
    if (isIgnored) ignored(name, text)
    return !isIgnored && (NUMBERS.includes(name) || TEXTS.includes(name))
  })
  return [
    { name: 'x-queue-type', value: longstr('stream') },
    ...known.map(([name, text]) => ({ name: `x-${name}`, value: argumentValue(name, text) })),
  ]
}

/** A number that is malformed stays a text, so that the model refuses it. */
function argumentValue(name: string, text: string): FieldValue {
  if (name === 'max-age') return longstr(text.replace(/^0+/, ''))
  if (!NUMBERS.includes(name) || !/^[-+]?\d{1,18}$/.test(text)) return longstr(text)
  return { type: 'long', value: Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text) }
}
