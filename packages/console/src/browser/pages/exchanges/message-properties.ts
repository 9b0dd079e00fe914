/** Message properties (AMQP 0-9-1 §4.2.6.1), except headers and delivery mode. */
import {
  type ArgumentOutcome,
  type ArgumentRow,
  argumentTable,
  type KnownArgument,
} from '../../parts/form/argument-values.ts'

const text = (name: string, title: string, help: string): KnownArgument => ({ name, title, kind: 'text', help })

export const MESSAGE_PROPERTIES: readonly KnownArgument[] = [
  text('content_type', 'Content type', 'For example application/json.'),
  text('content_encoding', 'Content encoding', 'For example gzip.'),
  { name: 'priority', title: 'Priority', kind: 'count', help: '0 to 255. Applies to priority queues.' },
  { name: 'expiration', title: 'Expiration', kind: 'duration', help: 'For example 30 s.' },
  text('correlation_id', 'Correlation ID', 'Identifies the request that this message replies to.'),
  text('reply_to', 'Reply to', 'Queue'),
  text('message_id', 'Message ID', ''),
  { name: 'timestamp', title: 'Timestamp', kind: 'count', help: 'Unix time in seconds.' },
  text('type', 'Type', 'Application-specific message type.'),
  text('user_id', 'User ID', 'Must match the publishing user.'),
  text('app_id', 'App ID', ''),
]

/** AMQP encodes the expiration as a string. */
export function propertiesOf(rows: readonly ArgumentRow[]): ArgumentOutcome {
  const outcome = argumentTable(rows)
  if (!outcome.ok || outcome.table['expiration'] === undefined) return outcome
  return { ok: true, table: { ...outcome.table, expiration: String(outcome.table['expiration']) } }
}
