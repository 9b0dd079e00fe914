/** Everything that clients can make grow on a node, with its share of the memory high watermark (decision 0049). */

interface UseRule {
  /** The fraction of the watermark. With the message bodies' eighth, the shares add up to less than 1. */
  readonly share: number
  /** What happens while the share is used up. */
  readonly whenFull: 'wait' | 'refuse' | 'reclaim'
  /** The use in an error text. */
  readonly text: string
}

export const MEMORY_USES = {
  input: { share: 0.12, whenFull: 'wait', text: 'partly received messages' },
  transaction: { share: 0.12, whenFull: 'refuse', text: 'open transactions' },
  output: { share: 0.12, whenFull: 'wait', text: 'unsent output' },
  subscription: { share: 0.12, whenFull: 'refuse', text: 'channels, consumers and subscriptions' },
  backlog: { share: 0.08, whenFull: 'refuse', text: 'messages that wait for slow MQTT subscribers' },
  retained: { share: 0.1, whenFull: 'refuse', text: 'retained topics' },
  deduplication: { share: 0.1, whenFull: 'refuse', text: 'deduplication ids' },
  cache: { share: 0.08, whenFull: 'reclaim', text: 'read caches' },
} as const satisfies Record<string, UseRule>

export type MemoryUse = keyof typeof MEMORY_USES

export const MEMORY_USE_NAMES = Object.keys(MEMORY_USES) as readonly MemoryUse[] // The keys of a literal.

/** A charge that does not fit. `max` is the share in bytes. */
export interface MemoryRefusal {
  readonly kind: 'memoryLimit'
  readonly use: MemoryUse
  readonly max: number
}

export function memoryRefusalText({ use, max }: MemoryRefusal): string {
  return `the node's memory for ${MEMORY_USES[use].text} (${max} bytes) is used up; raise vm_memory_high_watermark or retry later`
}
