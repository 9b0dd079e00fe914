/** The line and column, counted from 1, of the character at `index`. Lines end with LF, CRLF or CR. */
export function positionOf(text: string, index: number): { line: number; column: number } {
  let line = 1
  let lineStart = 0
  for (let at = 0; at < index; at += 1) {
    const code = text.charCodeAt(at)
    if (code === 0x0a || (code === 0x0d && text.charCodeAt(at + 1) !== 0x0a)) {
      line += 1
      lineStart = at + 1
    }
  }
  return { line, column: index - lineStart + 1 }
}
