/** Internal queues that store messages for a queue or exchange. The name identifies the owner. */

const PREFIXES = {
  dropped: 'amq.dropped.',
  delayed: 'amq.delayed.',
  history: 'amq.recent-history.',
  transactions: 'amq.transactions.',
} as const

/** Holds the staged messages of a vhost's commits, and belongs to no exchange. */
const COMMIT_QUEUE = 'amq.transactions.amq.commits'

export interface StorageQueue {
  readonly kind: keyof typeof PREFIXES
  /** The queue or exchange that the messages belong to. */
  readonly owner: string
}

export function storageQueueName({ kind, owner }: StorageQueue): string {
  return `${PREFIXES[kind]}${owner}`
}

/** Returns undefined for an ordinary queue. */
export function parseStorageQueue(name: string): StorageQueue | undefined {
  const kind = (['dropped', 'delayed', 'history', 'transactions'] as const).find((one) =>
    name.startsWith(PREFIXES[one]),
  )
  return kind === undefined || name === COMMIT_QUEUE ? undefined : { kind, owner: name.slice(PREFIXES[kind].length) }
}
