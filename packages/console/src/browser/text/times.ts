/** Formats times and durations, and parses typed durations. */
import { isKnown, UNKNOWN } from './amounts.ts'

const SECOND_MS = 1_000
const MINUTE_MS = 60_000
const HOUR_MS = 3_600_000
const DAY_MS = 86_400_000
/** A timestamp beyond this is in milliseconds: in seconds it would be in the year 5138. */
const SECONDS_MAX = 100_000_000_000

/** `0.4 s`, `42 s`, `5 min`, `3 h 20 min`, `12 d 4 h` */
export function durationText(ms: unknown): string {
  if (!isKnown(ms)) return UNKNOWN
  if (ms < 10 * SECOND_MS) return `${Math.round(ms / 100) / 10} s`
  if (ms < MINUTE_MS) return `${Math.floor(ms / SECOND_MS)} s`
  if (ms < HOUR_MS) return `${Math.floor(ms / MINUTE_MS)} min`
  if (ms < DAY_MS) return two(Math.floor(ms / HOUR_MS), 'h', Math.floor((ms % HOUR_MS) / MINUTE_MS), 'min')
  return two(Math.floor(ms / DAY_MS), 'd', Math.floor((ms % DAY_MS) / HOUR_MS), 'h')
}

function two(large: number, largeUnit: string, small: number, smallUnit: string): string {
  return small === 0 ? `${large} ${largeUnit}` : `${large} ${largeUnit} ${small} ${smallUnit}`
}

/** Includes the date unless it is the same day as `nowMs`. */
export function clockText(atMs: number, { nowMs, isUtc }: { readonly nowMs: number; readonly isUtc: boolean }): string {
  const zone = isUtc ? { timeZone: 'UTC' } : {}
  const day = new Intl.DateTimeFormat('en-CA', { dateStyle: 'short', ...zone })
  const time = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium', ...zone }).format(atMs)
  return day.format(atMs) === day.format(nowMs) ? time : `${day.format(atMs)} ${time}`
}

/** Converts a message's `timestamp`. The standard says seconds, but many clients send milliseconds. */
export function stampMs(timestamp: number): number {
  return timestamp > SECONDS_MAX ? timestamp : timestamp * SECOND_MS
}

const UNITS: Readonly<Record<string, number>> = {
  ms: 1,
  s: SECOND_MS,
  sec: SECOND_MS,
  m: MINUTE_MS,
  min: MINUTE_MS,
  h: HOUR_MS,
  d: DAY_MS,
  w: 7 * DAY_MS,
}

/** Parses `5 min`, `1h30m` or plain milliseconds. Returns undefined for invalid input. */
export function parseDuration(text: string): number | undefined {
  const typed = text.trim().toLowerCase()
  if (/^\d+$/.test(typed)) return Number(typed)
  const parts = [...typed.matchAll(/(\d+(?:\.\d+)?)\s*([a-z]+)\s*/g)]
  if (parts.length === 0 || parts.map(([whole]) => whole).join('') !== typed) return undefined
  let sum = 0
  for (const [, amount, unit = ''] of parts) {
    const size = Object.hasOwn(UNITS, unit) ? UNITS[unit] : undefined
    if (size === undefined) return undefined
    sum += Number(amount) * size
  }
  return Math.round(sum)
}
