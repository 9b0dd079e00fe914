/** The types of setting values: how each is parsed, and how it is described in messages and on the reference page. */
import { fail, type NodeName, ok, parseNodeName, type Result } from '@warren/kernel'
import { compilePattern } from '@warren/model'

export interface SettingType<T> {
  /** Describes a valid value: `an integer from 1 to 65535`. */
  readonly right: string
  readonly example: string
  /** The unit of a plain number, if `right` does not name it. */
  readonly unit?: string
  /** Fails with the reason: `not an integer`. */
  parse(text: string): Result<T, string>
  /**
   * The closest supported value, for a value that `parse` refuses and RabbitMQ's schema accepts. For RabbitMQ's keys
   * the node uses it and logs a warning, so that a file which starts RabbitMQ also starts Warren.
   */
  nearest?(text: string): T | undefined
}

const INTEGER = /^[-+]?\d+$/
const DECIMAL = /^[-+]?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?$/

interface NumberFormat {
  readonly right: string
  readonly example: string
  /** The reason if `read` returns undefined. */
  readonly malformed: string
  read(text: string): number | undefined
}

/** A number from `min` to `max`. `unit` follows a bound in a message. */
export function bounded(format: NumberFormat, min: number, max: number, unit = ''): SettingType<number> {
  return {
    right: format.right,
    example: format.example,
    parse(text) {
      const value = format.read(text)
      if (value === undefined) return fail(format.malformed)
      if (value < min) return fail(`less than ${min}${unit}`)
      return value > max ? fail(`more than ${max}${unit}`) : ok(value)
    },
    nearest(text) {
      const value = format.read(text)
      return value === undefined ? undefined : Math.min(max, Math.max(min, value))
    },
  }
}

export function wholeNumber(min: number, max: number, example: number, read = readInteger): SettingType<number> {
  const right = `an integer from ${min} to ${max}`
  return bounded({ right, example: String(example), malformed: 'not an integer', read }, min, max)
}

export function readInteger(text: string): number | undefined {
  return INTEGER.test(text) ? Number(text) : undefined
}

export function decimal(min: number, max: number, example: string): SettingType<number> {
  const read = (text: string): number | undefined => (DECIMAL.test(text) ? Number(text) : undefined)
  return bounded({ right: `a number from ${min} to ${max}`, example, malformed: 'not a number', read }, min, max)
}

/** `type`, but a value out of its range is always refused. */
export function strict<T>({ right, example, parse }: SettingType<T>): SettingType<T> {
  return { right, example, parse }
}

/** `type`, plus words that mean no limit, such as RabbitMQ's `infinity` or 0. */
export function withWords<T>(type: SettingType<T>, words: Readonly<Record<string, T>>): SettingType<T> {
  return {
    ...type,
    right: `${type.right}, or ${Object.keys(words).join(' or ')} for no limit`,
    // The word is an own property.
    parse: (text) => (Object.hasOwn(words, text) ? ok(words[text] as T) : type.parse(text)),
  }
}

/** Port 0 asks the system for a free port. */
export const PORT = strict(wholeNumber(0, 65535, 5672))

/** One of the keys of `meaning`, in any letter case. The keys are in lower case, and several may mean the same. */
export function oneOf<T extends string>(meaning: Readonly<Record<string, T>>, example: T): SettingType<T> {
  const words = Object.keys(meaning)
  return {
    right: `one of ${words.join(', ')}`,
    example,
    parse(text) {
      const word = text.toLowerCase()
      const value = Object.hasOwn(meaning, word) ? meaning[word] : undefined
      return value === undefined ? fail('unknown value') : ok(value)
    },
  }
}

export const BOOLEAN: SettingType<boolean> = {
  right: 'true or false',
  example: 'false',
  parse(text) {
    const word = text.toLowerCase()
    if (word === 'true' || word === 'on') return ok(true)
    return word === 'false' || word === 'off' ? ok(false) : fail('not a boolean')
  },
}

export function text(right: string, example: string): SettingType<string> {
  return {
    right,
    example,
    parse: (value) => (value === '' ? fail('empty') : ok(value)),
  }
}

/** A pattern as in `set_permissions`. */
export const PATTERN: SettingType<string> = {
  right: 'a regular expression',
  example: '.*',
  parse(value) {
    const compiled = compilePattern(value)
    return compiled.ok ? ok(value) : fail(compiled.error.reason)
  },
}

/** `rabbit@host`; a name without a host gets the name of this machine. */
export function nodeName(ownHost: string): SettingType<NodeName> {
  return {
    right: 'name@host, with letters, digits, _ and - in the name',
    example: 'rabbit@localhost',
    parse(value) {
      const name = parseNodeName(value.includes('@') ? value : `${value}@${ownHost}`)
      if (name.ok) return name.value.includes(':') ? fail('a node name cannot contain a port') : ok(name.value)
      return fail(
        name.error.kind === 'invalidHead'
          ? 'node name head (the part before the @) is invalid. Only alphanumerics, _ and - characters are allowed'
          : 'hostname is invalid (possibly contains unsupported characters)',
      )
    },
  }
}
