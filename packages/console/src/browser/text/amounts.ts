/** Formats numbers, sizes and rates. An unknown value is a dash, never zero. */

export const UNKNOWN = '–'

export const RATES_ARE_MEANS = 'Rates are averages between the last two samples, usually 5 s apart.'

export const NO_RATE_YET = 'Not available yet: a rate needs two samples.'

const WHOLE = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 })
const SHORT = new Intl.NumberFormat('en-US', { maximumFractionDigits: 1 })
const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'] as const

export function isKnown(value: unknown): value is number {
  return typeof value === 'number' && Number.isFinite(value)
}

/** `1,234,567` */
export function countText(value: unknown): string {
  return isKnown(value) ? WHOLE.format(value) : UNKNOWN
}

/** For the axis of a chart: `1.5k`, `20M`. */
export function shortCount(value: number): string {
  const steps = [
    [1e9, 'G'],
    [1e6, 'M'],
    [1e3, 'k'],
  ] as const
  const step = steps.find(([size]) => Math.abs(value) >= size)
  return step === undefined ? SHORT.format(value) : `${SHORT.format(value / step[0])}${step[1]}`
}

/** `2.4 MiB` */
export function bytesText(value: unknown): string {
  if (!isKnown(value)) return UNKNOWN
  let [rest, unit] = [value, 0]
  while (Math.abs(rest) >= 1024 && unit < UNITS.length - 1) {
    rest /= 1024
    unit += 1
  }
  return `${unit === 0 || Math.abs(rest) >= 100 ? WHOLE.format(rest) : SHORT.format(rest)} ${UNITS[unit]}`
}

/** `12/s`; rates below ten have one decimal. */
export function rateText(value: unknown): string {
  if (!isKnown(value)) return UNKNOWN
  return `${Math.abs(value) < 10 ? SHORT.format(value) : WHOLE.format(value)}/s`
}

/** `2.4 MiB/s` */
export function trafficText(value: unknown): string {
  return isKnown(value) ? `${bytesText(value)}/s` : UNKNOWN
}

/** `1 queue`, `2 queues` */
export function counted(count: number, noun: string, plural = `${noun}s`): string {
  return `${WHOLE.format(count)} ${count === 1 ? noun : plural}`
}
