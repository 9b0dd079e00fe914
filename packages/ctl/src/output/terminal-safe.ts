/** Names, arguments, payloads and log lines come from clients. Their control characters must never reach a terminal. */
import type { TextStyle } from './heading.ts'

export interface Output {
  write(text: string): void
  writeError(text: string): void
  readonly style: TextStyle
}

/** C0 and C1 control characters and DEL, except tab and line feed, which lay out ctl's own output. */
const CONTROL = /[^\P{Cc}\t\n]/gu
/** A heading as `heading` writes it. It holds no control character and resets the style, so it cannot do harm. */
const HEADING_OR_CONTROL = /^\u001b\[1m[^\p{Cc}]+\u001b\[0m|[^\P{Cc}\t\n]/gmu

/** Escapes everything that is written to standard output or standard error. */
export function terminalSafe(output: Output): Output {
  const pattern = output.style.isTerminal ? HEADING_OR_CONTROL : CONTROL
  const escaped = (text: string): string =>
    text.replace(pattern, (found) => (found.length > 1 ? found : escapeOne(found)))
  return {
    style: output.style,
    write: (text) => output.write(escaped(text)),
    writeError: (text) => output.writeError(escaped(text)),
  }
}

/** For the few texts that are written outside a run. */
export function escapeTerminalControls(text: string): string {
  return text.replace(CONTROL, escapeOne)
}

/** As in RabbitMQ's tables: `\033`. */
export function octalEscape(character: string): string {
  return `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`
}

/** `JSON.stringify` leaves DEL and C1 characters as they are, so their escape must be valid inside a JSON string. */
function escapeOne(character: string): string {
  const code = character.charCodeAt(0)
  return code < 0x7f ? octalEscape(character) : `\\u00${code.toString(16)}`
}
