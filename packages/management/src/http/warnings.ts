/** Warnings about a request that succeeded. Its status and body stay RabbitMQ's, so they go into a header and the log. */
import type { Answer } from './answer.ts'
import type { Call } from './call.ts'

/** Proxies commonly refuse a response whose headers exceed 4 KiB. The log has every warning in full. */
const HEADER_LENGTH_MAX = 2048

export function withWarnings({ log }: Pick<Call, 'log'>, answer: Answer, warnings: readonly string[]): Answer {
  if (warnings.length === 0) return answer
  for (const warning of warnings) log.warn('change applied with a warning', { warning })
  // Names may contain any character, and a header only printable ASCII.
  const text = warnings
    .join(' | ')
    .toWellFormed()
    .replace(/[^ -~]+/g, encodeURIComponent)
  const shown = text.length > HEADER_LENGTH_MAX ? `${text.slice(0, HEADER_LENGTH_MAX)}... (see the log)` : text
  return { ...answer, headers: { ...answer.headers, 'x-warren-warning': shown } }
}
