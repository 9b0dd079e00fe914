/** The limits of vhosts and users. They are read from the metadata when it changes, so that a lookup is cheap. */
import type { MetadataAccess } from '@warren/cluster'
import { limitIn, type MetadataEvent, USER_LIMITS, VHOST_LIMITS } from '@warren/model'

/** A limit that is not set is Infinity. */
interface OwnerLimits {
  readonly connections: number
  readonly channels: number
  /** The rates apply to all publishers together. */
  readonly messagesPerSecond: number
  readonly bytesPerSecond: number
  /** Everything that a vhost stores, or the queues that a user has declared (stored-totals.ts). */
  readonly lengthBytes: number
}

export interface LimitOwner {
  readonly kind: 'vhost' | 'user'
  readonly name: string
}

export class LimitTable {
  /** Increases with every change. */
  generation = 0
  /** Whether any rate limit is set. Without one, publishes skip that check. */
  hasRates = false
  readonly #vhosts = new Map<string, OwnerLimits>()
  readonly #users = new Map<string, OwnerLimits>()
  readonly #metadata: Pick<MetadataAccess, 'current'>
  readonly #listeners: (() => void)[] = []

  constructor(metadata: Pick<MetadataAccess, 'current' | 'onEvents' | 'onRestored'>) {
    this.#metadata = metadata
    this.#read()
    metadata.onEvents((events) => {
      for (let i = 0; i < events.length; i += 1) {
        if (!concerns(events[i] as MetadataEvent)) continue // Within bounds.
        this.#read()
        return
      }
    })
    metadata.onRestored(() => this.#read())
  }

  /** Undefined for an owner without limits, as most are. */
  of({ kind, name }: LimitOwner): OwnerLimits | undefined {
    return (kind === 'vhost' ? this.#vhosts : this.#users).get(name)
  }

  /** The owners of one kind that have any limit, by name. */
  all(kind: LimitOwner['kind']): ReadonlyMap<string, OwnerLimits> {
    return kind === 'vhost' ? this.#vhosts : this.#users
  }

  /** Calls `listener` after every change. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  #read(): void {
    this.#vhosts.clear()
    this.#users.clear()
    this.generation += 1
    for (const { component, vhost, name, value } of this.#metadata.current.parameters()) {
      if (component === VHOST_LIMITS) this.#vhosts.set(vhost, limitsIn(value))
      else if (component === USER_LIMITS) this.#users.set(name, limitsIn(value))
    }
    const all = [...this.#vhosts.values(), ...this.#users.values()]
    this.hasRates = all.some(
      ({ messagesPerSecond, bytesPerSecond }) => isSet(messagesPerSecond) || isSet(bytesPerSecond),
    )
    for (const listener of this.#listeners) listener()
  }
}

function limitsIn(value: string): OwnerLimits {
  const limit = (name: string): number => limitIn(value, name) ?? Number.POSITIVE_INFINITY
  return {
    connections: limit('max-connections'),
    channels: limit('max-channels'),
    messagesPerSecond: limit('max-messages-per-second'),
    bytesPerSecond: limit('max-bytes-per-second'),
    lengthBytes: limit('max-length-bytes'),
  }
}

/** For refusals and logs. `vhost` is where the client works, which a user's limit does not name otherwise. */
export function limitReachedText({ kind, name }: LimitOwner, limit: string, max: number, vhost: string): string {
  const text = `the limit ${limit} (${max}) of ${kind} '${name}' is reached`
  return kind === 'vhost' ? text : `${text} in vhost '${vhost}'`
}

export function isSet(limit: number): boolean {
  return limit < Number.POSITIVE_INFINITY
}

/** The limits of a deleted vhost or user have no events of their own. */
function concerns(event: MetadataEvent): boolean {
  if (event.kind === 'vhostDeleted' || event.kind === 'userDeleted') return true
  if (event.kind !== 'parameterSet' && event.kind !== 'parameterCleared') return false
  return event.parameter.component === VHOST_LIMITS || event.parameter.component === USER_LIMITS
}
