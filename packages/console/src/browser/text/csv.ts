/** CSV export (RFC 4180). */

export type Cell = string | number | boolean | undefined | null

export function csvOf(header: readonly string[], rows: Iterable<readonly Cell[]>): string {
  const lines = [header, ...rows].map((row) => row.map(cellText).join(','))
  return `${lines.join('\r\n')}\r\n`
}

/** Prefixes text that looks like a formula with an apostrophe, so that spreadsheets do not evaluate it. */
function cellText(cell: Cell): string {
  if (cell === undefined || cell === null) return ''
  if (typeof cell !== 'string') return String(cell)
  const safe = /^[=+\-@\t\r]/.test(cell) ? `'${cell}` : cell
  return /[",\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe
}

/** Builds a file name from letters, digits, dots and dashes. */
export function fileName(words: readonly string[], ending: string): string {
  const safe = words.map((word) => word.replace(/[^A-Za-z0-9.]+/g, '-').replace(/^[-.]+|[-.]+$/g, ''))
  const name = safe.filter((word) => word !== '').join('-')
  return `${(name === '' ? 'warren' : name).slice(0, 100)}.${ending}`
}
