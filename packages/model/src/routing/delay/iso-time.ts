/** Parses ISO 8601 times without `Date`, whose parser guesses at other formats and depends on the local time zone. */

/** Extended or basic format. A space may replace the `T` (RFC 3339). The offset is required: a node's zone is arbitrary. */
const ISO_TIME =
  /^(\d{4})-?(\d\d)-?(\d\d)[T ](\d\d):?(\d\d)(?::?(\d\d)(?:[.,](\d{1,12}))?)?(?:Z|([+-])(\d\d)(?::?(\d\d))?)$/i
const MONTH_DAYS = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
const MINUTE_MS = 60_000

/** Milliseconds since 1970, rounded up so that nothing is due early. Undefined if `text` is not a valid time. */
export function parseIsoTime(text: string): number | undefined {
  const parts = ISO_TIME.exec(text.trim())
  if (parts === null) return undefined
  const part = (index: number): number => Number(parts[index] ?? 0)
  const days = daysSince1970(part(1), part(2), part(3))
  const [hour, minute, second] = [part(4), part(5), part(6)]
  const [offsetHours, offsetMinutes] = [part(9), part(10)]
  // A second of 60 is a leap second.
  if (days === undefined || hour > 23 || minute > 59 || second > 60 || offsetHours > 23 || offsetMinutes > 59) {
    return undefined
  }
  const offset = (parts[8] === '-' ? -1 : 1) * (offsetHours * 60 + offsetMinutes)
  const fractionMs = Math.ceil(Number((parts[7] ?? '').padEnd(12, '0')) / 1e9)
  return ((days * 24 + hour) * 60 + minute - offset) * MINUTE_MS + second * 1000 + fractionMs
}

function daysSince1970(year: number, month: number, day: number): number | undefined {
  const isLeapYear = leapYearsUpTo(year) > leapYearsUpTo(year - 1)
  const lengths = MONTH_DAYS.map((days, index) => (index === 1 && isLeapYear ? days + 1 : days))
  if (day < 1 || day > (lengths[month - 1] ?? 0)) return undefined
  const beforeMonth = lengths.slice(0, month - 1).reduce((sum, days) => sum + days, 0)
  return (year - 1970) * 365 + leapYearsUpTo(year - 1) - leapYearsUpTo(1969) + beforeMonth + day - 1
}

function leapYearsUpTo(year: number): number {
  return Math.floor(year / 4) - Math.floor(year / 100) + Math.floor(year / 400)
}
