/** Sizes and durations, with the units of RabbitMQ's configuration files. */
import { bounded, readInteger, type SettingType, wholeNumber } from './setting-type.ts'

const AMOUNT = /^([-+]?\d+(?:\.\d+)?)\s*([A-Za-z]*)$/
const PREFIXES = 'kmgtp'
/** In lower case: `2GB`, `2gb` and `2Gb` are the same. */
const BYTE_UNIT = /^([kmgtp])(i?)(b?)$/

/** RabbitMQ's information units: kB, MB and GB are powers of 1000; k, M, G, Ki, KiB and so on are powers of 1024. */
export function byteCount(min: number, max: number, example: string): SettingType<number> {
  return bytes(min, max, example, 1000, 'kB, MB, GB, KiB, MiB or GiB')
}

/** For the few keys where RabbitMQ also reads KB and MB as powers of 1024. */
export function binaryByteCount(min: number, max: number, example: string): SettingType<number> {
  return bytes(min, max, example, 1024, 'KB, MB or GB')
}

function bytes(min: number, max: number, example: string, kilobyte: number, units: string): SettingType<number> {
  const read = (text: string): number | undefined => {
    const [, amount, unit = ''] = AMOUNT.exec(text) ?? []
    const [, prefix, i, b] = BYTE_UNIT.exec(unit.toLowerCase()) ?? []
    if (prefix === undefined) return readInteger(text)
    return Math.floor(Number(amount) * (i === '' && b === 'b' ? kilobyte : 1024) ** (PREFIXES.indexOf(prefix) + 1))
  }
  const range = max === Number.MAX_SAFE_INTEGER ? '' : ` from ${min} to ${max}`
  const right = `a number of bytes${range}, optionally with ${units}`
  return bounded({ right, example, malformed: 'not a number of bytes', read }, min, max, ' bytes')
}

const DAY_MS = 86_400_000
const TIME_UNITS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: DAY_MS, w: 7 * DAY_MS, f: 14 * DAY_MS } as const
const TIME_PART = /(\d{1,15}(?:\.\d{1,9})?) ?(ms|s|m|h|d|w|f)/g

/** A plain number is in `unit`. `30s` and `1m30s` mean the same for every key. */
export function duration(unit: 's' | 'ms', min: number, max: number, example: number): SettingType<number> {
  const read = (text: string): number | undefined => {
    const parts = [...text.matchAll(TIME_PART)]
    if (parts.length === 0 || text.replace(TIME_PART, '').trim() !== '') return readInteger(text)
    const totalMs = parts.reduce((sum, [, amount, name]) => sum + Number(amount) * TIME_UNITS[name as 's'], 0) // One of the units.
    return Math.ceil(totalMs / TIME_UNITS[unit])
  }
  return { ...wholeNumber(min, max, example, read), unit: unit === 's' ? 'seconds' : 'milliseconds' }
}
