/** Queues that the broker has made to keep messages for a queue or an exchange; their names say for which. */

const PREFIXES = { dropped: 'amq.dropped.', delayed: 'amq.delayed.', history: 'amq.recent-history.' } as const

export interface Keeper {
  readonly kind: keyof typeof PREFIXES
  /** The queue that has dropped them, or the exchange that keeps them. */
  readonly owner: string
}

export function keeperName({ kind, owner }: Keeper): string {
  return `${PREFIXES[kind]}${owner}`
}

/** Undefined for a queue of a user. */
export function keeperOf(name: string): Keeper | undefined {
  const kind = (['dropped', 'delayed', 'history'] as const).find((one) => name.startsWith(PREFIXES[one]))
  return kind === undefined ? undefined : { kind, owner: name.slice(PREFIXES[kind].length) }
}
