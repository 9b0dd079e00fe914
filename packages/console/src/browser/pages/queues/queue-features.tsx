/** A queue's type and arguments as short tags. */
import type { JSX } from 'preact'
import { Tag } from '../../parts/name.tsx'
import type { Queue } from '../../state/api-types.ts'

const ARGUMENTS: Readonly<Record<string, string>> = {
  'x-message-ttl': 'TTL',
  'x-expires': 'expires',
  'x-max-length': 'max length',
  'x-max-length-bytes': 'max bytes',
  'x-overflow': 'overflow',
  'x-dead-letter-exchange': 'DLX',
  'x-dead-letter-routing-key': 'DLK',
  'x-delivery-limit': 'delivery limit',
  'x-consumer-timeout': 'consumer timeout',
  'x-delayed-retry-type': 'delayed retry',
  'x-message-deduplication': 'deduplication',
  'x-message-group-key': 'message groups',
  'x-retain-dropped': 'retain dropped',
  'x-retain-dropped-bytes': 'retain dropped bytes',
  'x-trace-sampling-rate': 'traced',
  'x-internal-purpose': 'federation',
  'x-max-priority': 'priorities',
  'x-single-active-consumer': 'single active consumer',
  'x-queue-mode': 'lazy',
}

/** Arguments that get no tag, because they only refine another setting. */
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
            text={(Object.hasOwn(ARGUMENTS, name) ? ARGUMENTS[name] : undefined) ?? name}
            tone="quiet"
            title={`${name}: ${JSON.stringify(table[name])}`}
          />
        ))}
    </span>
  )
}
