/** The rotation of a log file. */
import { fail, ok } from '@warren/kernel'
import { byteCount } from '../values/amount.ts'
import { optional, prefixed } from '../values/setting.ts'
import { BOOLEAN, type SettingType, wholeNumber, withWords } from '../values/setting-type.ts'

/** A recurring local time. An undefined part matches every value. */
export interface RotationSchedule {
  readonly minute: number
  readonly hour: number | undefined
  /** Sunday is 0. */
  readonly weekday: number | undefined
  readonly day: number | 'last' | undefined
}

export interface LogRotation {
  readonly schedule: RotationSchedule | undefined
  /** 0 means no limit. */
  readonly bytesMax: number
  /** The number of rotated files to keep. */
  readonly count: number
  readonly compresses: boolean
}

/** A rotation renames every kept file in one step. */
const COUNT_MAX = 10_000

const SCHEDULE: SettingType<RotationSchedule | undefined> = {
  right: '$H and a minute, $D and an hour, $W and a weekday, or $M and a day or L; these combine as in $W0D23',
  example: '$D0',
  parse(text) {
    if (text === '' || text === '""' || text === 'false') return ok(undefined)
    const parts = /^\$(?=.)(?:W([0-6])|M(L|0?[1-9]|[12]\d|3[01]))?(?:D([01]?\d|2[0-3]))?(?:H([0-5]?\d))?$/.exec(
      text.toUpperCase(),
    )
    if (parts === null) return fail('not a rotation time')

    const [, weekday, day, hour, minute] = parts
    const number = (digits?: string): number | undefined => (digits === undefined ? undefined : Number(digits))
    return ok({
      minute: number(minute) ?? 0,
      hour: number(hour) ?? ((weekday ?? day) === undefined ? undefined : 0),
      weekday: number(weekday),
      day: day === 'L' ? 'last' : number(day),
    })
  },
}

export function rotationSettings<Name extends string>(name: Name, group: string) {
  const named = (option: string) => ({
    key: `${group}.rotation.${option}`,
    ...(group === 'log.file' ? {} : { sameAs: 'log.file' }),
  })
  return prefixed(name, {
    Schedule: optional({ ...named('date'), type: SCHEDULE, text: 'Local time at which the log file is rotated.' }),
    BytesMax: optional({
      ...named('size'),
      type: withWords(byteCount(0, Number.MAX_SAFE_INTEGER, '10MiB'), { infinity: 0 }),
      defaultText:
        "none; 10 MiB for a file without a rotation date in the data directory or in the image's /var/log/rabbitmq",
      text: 'Size at which the log file is rotated.',
    }),
    Count: optional({
      ...named('count'),
      type: wholeNumber(0, COUNT_MAX, 5),
      defaultText: '0, so a rotation deletes the log; 4 with the default size',
      text: 'Number of rotated files to keep. The newest has the suffix `.0`.',
    }),
    Compresses: optional({
      ...named('compress'),
      type: BOOLEAN,
      defaultText: '`false`',
      text: 'Whether rotated files are compressed with gzip.',
    }),
  })
}
