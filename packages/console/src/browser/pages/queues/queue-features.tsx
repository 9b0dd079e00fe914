/** What sort of queue it is, in small words. */
import type { JSX } from 'preact'
import { Tag } from '../../parts/name.tsx'
import type { Queue } from '../../state/shapes.ts'

const ARGUMENTS: Readonly<Record<string, string>> = {
  'x-message-ttl': 'TTL',
  'x-expires': 'expires',
  'x-max-length': 'limit',
  'x-max-length-bytes': 'limit of bytes',
  'x-overflow': 'overflow',
  'x-dead-letter-exchange': 'dead letters',
  'x-dead-letter-routing-key': 'dead letter key',
  'x-delivery-limit': 'delivery limit',
  'x-consumer-timeout': 'ack timeout',
  'x-delayed-retry-type': 'pauses',
  'x-message-deduplication': 'each once',
  'x-message-group-key': 'groups in order',
  'x-retain-dropped': 'keeps dropped',
  'x-retain-dropped-bytes': 'keeps dropped bytes',
  'x-trace-sampling-rate': 'traced',
  'x-internal-purpose': 'federation',
  'x-max-priority': 'priorities',
  'x-single-active-consumer': 'single consumer',
  'x-queue-mode': 'lazy',
}

/** They say more of another one. */
const DETAILS =
  /^x-(?:queue-type|delayed-retry-(?:min|max|multiplier)|cache-\w+|queue-(?:leader|master)-locator|queue-version)$/

export function Features({ queue }: { readonly queue: Queue }): JSX.Element {
  const { type, durable, auto_delete, exclusive, arguments: table = {} } = queue
  const words = [
    ...(durable === false ? ['transient'] : []),
    ...(auto_delete === true ? ['auto-delete'] : []),
    ...(exclusive === true ? ['exclusive'] : []),
  ]
  return (
    <span class="tags">
      <Tag text={type ?? 'classic'} tone={type === 'quorum' ? 'good' : 'quiet'} />
      {words.map((word) => (
        <Tag key={word} text={word} tone="quiet" />
      ))}
      {Object.keys(table)
        .filter((name) => !DETAILS.test(name))
        .map((name) => (
          <Tag
            key={name}
            text={ARGUMENTS[name] ?? name}
            tone="quiet"
            title={`${name}: ${JSON.stringify(table[name])}`}
          />
        ))}
    </span>
  )
}
