/**
 * The last disconnect of each MQTT client of this node, for operators. The entries are in two generations, so that the
 * oldest are dropped without a scan. They are a cache in the node's memory account.
 *
 * A generation has room for every device that the node may serve. Clients with a new id for each connection therefore
 * fill a small history, and a large fleet that disconnects at once is remembered.
 */
import type { Account, CacheHolder } from '@warren/resources'

/** Enough for 50,000 to 100,000 clients with ids of 20 characters. */
const BYTES_MAX = 40 * 1024 ** 2
/** The entries of one generation on a node with few clients and sessions. */
const ENTRIES_MIN = 1_000
/** The history leaves the rest of the node's share for caches to readers of messages. */
const CACHE_FRACTION_MAX = 0.25
const ENTRY_BYTES = 250
/** A reason may quote a client's input. */
const REASON_CHARACTERS_MAX = 300

export interface Disconnect {
  readonly vhost: string
  readonly clientId: string
  readonly user: string
  readonly connection: string
  /** Milliseconds since 1970. */
  readonly atMs: number
  readonly reason: string
  /** The client has connected again since, to any node. */
  hasReconnected: boolean
}

export class DisconnectHistory implements CacheHolder {
  readonly #account: Account
  readonly #countDevices: () => number
  /** Follows the highest number of devices so far. */
  #entriesMax = ENTRIES_MIN
  #recent = new Map<string, Disconnect>()
  #recentBytes = 0
  #older = new Map<string, Disconnect>()
  #olderBytes = 0

  /** `countDevices` estimates the connected clients and the offline sessions. */
  constructor(account: Account, countDevices: () => number) {
    this.#countDevices = countDevices
    this.#account = account
  }

  /** `key` is an `mqttClientKey`. */
  of(key: string): Disconnect | undefined {
    return this.#recent.get(key) ?? this.#older.get(key)
  }

  *all(): Iterable<Disconnect> {
    yield* this.#older.values()
    yield* this.#recent.values()
  }

  record(key: string, given: Disconnect): void {
    const isLong = given.reason.length > REASON_CHARACTERS_MAX
    // The copy is needed because a slice of a string keeps the whole string in memory.
    const entry = isLong ? { ...given, reason: [...given.reason.slice(0, REASON_CHARACTERS_MAX)].join('') } : given
    this.#recentBytes += bytesOf(entry) - bytesOf(this.#recent.get(key))
    this.#olderBytes -= bytesOf(this.#older.get(key))
    this.#older.delete(key)
    this.#recent.set(key, entry)
    const bytesMax = Math.min(BYTES_MAX, this.#account.node.shares.cache.limitBytes * CACHE_FRACTION_MAX)
    this.#entriesMax = Math.max(this.#entriesMax, this.#countDevices())
    if (this.#recentBytes > bytesMax / 2 || this.#recent.size > this.#entriesMax) this.reclaim()
    else this.#charge()
  }

  /** Drops the older generation. */
  reclaim(): void {
    this.#older = this.#recent
    this.#olderBytes = this.#recentBytes
    this.#recent = new Map()
    this.#recentBytes = 0
    this.#charge()
  }

  #charge(): void {
    this.#account.hold(this, this.#recentBytes + this.#olderBytes)
  }
}

/** The key repeats the client id. */
function bytesOf(entry: Disconnect | undefined): number {
  if (entry === undefined) return 0
  const { vhost, clientId, user, connection, reason } = entry
  return ENTRY_BYTES + 2 * (vhost.length + clientId.length) + user.length + connection.length + reason.length
}
