/** Warnings about a request that succeeded. Its status and body stay RabbitMQ's, so they go into a header and the log. */
import type { Reply } from '../http/reply.ts'
import type { Call } from './call.ts'

/** Proxies commonly refuse a response whose headers exceed 4 KiB. The log has every warning in full. */
const HEADER_LENGTH_MAX = 2048

export function withWarnings({ log }: Pick<Call, 'log'>, reply: Reply, warnings: readonly string[]): Reply {
  if (warnings.length === 0) return reply
  for (const warning of warnings) log.warn('change applied with a warning', { warning })
  // Names may contain any character, and a header only printable ASCII.
  const text = warnings
    .join(' | ')
    .toWellFormed()
    .replace(/[^ -~]+/g, encodeURIComponent)
  const shown = text.length > HEADER_LENGTH_MAX ? `${text.slice(0, HEADER_LENGTH_MAX)}... (see the log)` : text
  return { ...reply, headers: { ...reply.headers, 'x-warren-warning': shown } }
}
