/** Compares the output of a command with the output that the manual shows. */

/** A line of the manual that stands for any number of lines. */
const LEFT_OUT = '...'

/**
 * Returns the first shown line that is missing from the output, or undefined. Whitespace and numbers of two or more
 * digits may differ, because ports, times and process ids do.
 */
export function missingLine(shown: readonly string[], printed: string): string | undefined {
  const lines = printed
    .split('\n')
    .map(comparable)
    .filter((line) => line !== '')
  let at = 0
  let mayLeaveOut = false
  for (const line of shown) {
    if (line.trim() === '') continue
    if (line.trim() === LEFT_OUT) {
      mayLeaveOut = true
      continue
    }
    const found = mayLeaveOut ? lines.indexOf(comparable(line), at) : at
    if (found < 0 || lines[found] !== comparable(line)) return line
    at = found + 1
    mayLeaveOut = false
  }
  return at === lines.length || mayLeaveOut ? undefined : `(nothing more; but it printed: ${lines[at]})`
}

function comparable(line: string): string {
  return line
    .replace(/\d\d+/g, '0')
    .replace(/[\s|]+/g, ' ')
    .trim()
}
