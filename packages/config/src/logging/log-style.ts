/** The level and the formatter of one log output. */
import { fail, ok } from '@warren/kernel'
import { optional, type Prefixed, prefixed, type ValuesOf } from '../values/setting.ts'
import { oneOf, type SettingType, text } from '../values/setting-type.ts'

export const LOG_LEVELS = {
  debug: 'debug',
  info: 'info',
  notice: 'info',
  warning: 'warn',
  warn: 'warn',
  error: 'error',
  critical: 'error',
  alert: 'error',
  emergency: 'error',
  none: 'silent',
} as const
export const LOG_FORMATS = { text: 'text', plaintext: 'text', json: 'json' } as const
const TIME_FORMATS = {
  rfc3339_space: 'rfc3339_space',
  rfc3339_t: 'rfc3339_T',
  epoch_usecs: 'epoch_usecs',
  epoch_secs: 'epoch_secs',
  lager_default: 'lager_default',
} as const
const LEVEL_FORMATS = { lc: 'lc', uc: 'uc', lc3: 'lc3', uc3: 'uc3', lc4: 'lc4', uc4: 'uc4' } as const

export type LogLevel = (typeof LOG_LEVELS)[keyof typeof LOG_LEVELS]

/** An absent option leaves Warren's own form. */
export interface LogStyle {
  readonly format: 'text' | 'json'
  readonly timeFormat?: (typeof TIME_FORMATS)[keyof typeof TIME_FORMATS] | undefined
  readonly levelFormat?: keyof typeof LEVEL_FORMATS | undefined
  /** A text line with variables such as `$msg`. */
  readonly template?: string | undefined
  /** The new name of each JSON field, in order. The name `-` removes a field, and `*` stands for all other fields. */
  readonly fieldMap?: ReadonlyMap<string, string> | undefined
  /** The value of the JSON field `verbosity`, by level or `*`. */
  readonly verbosities?: ReadonlyMap<string, string> | undefined
}

/** `name:value` pairs. A name on its own is its own value. */
function pairs(item: RegExp, example: string): SettingType<ReadonlyMap<string, string>> {
  return {
    right: 'name:value pairs, separated by spaces',
    example,
    parse(value) {
      const items = value.match(/\S+/g) ?? []
      if (!items.every((one) => item.test(one))) return fail('malformed pair')
      return ok(new Map(items.map((one) => one.split(':')).map(([name = '', mapped = name]) => [name, mapped])))
    },
  }
}

function styleOptions(output: string) {
  const named = (option: string) => ({
    key: `${output}.formatter.${option}`,
    defaultText: "Warren's own form",
    ...(output === 'log.console' ? {} : { sameAs: 'log.console' }),
  })
  return {
    TimeFormat: optional({
      ...named('time_format'),
      type: oneOf(TIME_FORMATS, 'epoch_secs'),
      text: 'Format of the time.',
    }),
    LevelFormat: optional({
      ...named('level_format'),
      type: oneOf(LEVEL_FORMATS, 'uc'),
      text: 'Format of the level: in lower or upper case, and in full or with three or four letters.',
    }),
    Template: optional({
      ...named('plaintext.format'),
      type: text('a text with variables', '$time [$level] $msg'),
      text: 'Layout of a text line, with `$time`, `$level`, `$pid`, `$domain`, `$msg` and the fields of the event.',
    }),
    FieldMap: optional({
      ...named('json.field_map'),
      type: pairs(/^[^:]+(?::[^:]+)?$/, 'time:ts level msg *:-'),
      text: 'Order and names of the JSON fields. `name:-` removes a field, and `*:-` all others. With this key, the field `text` is named `msg`.',
    }),
    Verbosities: optional({
      ...named('json.verbosity_map'),
      type: pairs(/^[^:]+:-?\d+$/, 'debug:2 info:1 *:0'),
      text: 'Adds the JSON field `verbosity`, with a number for each level.',
    }),
  }
}

export function styleSettings<Name extends string>(name: Name, output: string) {
  return prefixed(name, styleOptions(output))
}

/** The settings that every output other than the console has. */
export function outputSettings<Name extends string>(name: Name, output: string) {
  const sameAs = 'log.console'
  return prefixed(name, {
    Level: optional({ key: `${output}.level`, sameAs, type: oneOf(LOG_LEVELS, 'info'), text: 'Minimum level.' }),
    Format: optional({ key: `${output}.formatter`, sameAs, type: oneOf(LOG_FORMATS, 'text'), text: 'Log format.' }),
    ...styleOptions(output),
  })
}

type Options = ValuesOf<ReturnType<typeof styleOptions>> & { readonly Format: LogStyle['format'] | undefined }

export function styleOf<Name extends string>(name: Name, values: Prefixed<Name, Options>): LogStyle {
  const option = <Field extends keyof Options>(field: Field): Options[Field] =>
    Reflect.get<object, string>(values, `${name}${field}`)
  return {
    format: option('Format') ?? 'text',
    timeFormat: option('TimeFormat'),
    levelFormat: option('LevelFormat'),
    template: option('Template'),
    fieldMap: option('FieldMap'),
    verbosities: option('Verbosities'),
  }
}
