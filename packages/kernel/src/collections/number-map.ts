/**
 * Maps positive safe integers to numbers, in typed arrays. `get`, `set` and `delete` are O(1), and no call moves more than
 * the entries of one table of 1 MiB, however large the map is. A small map has one table, which doubles. A large map has
 * many shards, and splits or merges one at a time (linear hashing), so its memory follows its size: about 50 bytes per
 * entry.
 */
import { assert } from '../assert.ts'
import { HashTable, hashOf } from './hash-table.ts'

/** V8 keeps typed arrays of up to 64 bytes in its heap, where they are much cheaper. */
const SLOTS_INITIAL = 4
/** A table of this size is not worth shrinking. */
const SLOTS_KEPT = 4096
/** Splitting a shard of this size takes a few milliseconds. */
const SHARD_SLOTS = 65_536
/** The mean size of a shard. The one that is split next has twice as many entries, and is then two thirds full. */
const SHARD_ENTRIES = 22_000
/** One empty slot, shared by all maps until their first `set`. Every queue has several maps that stay empty. */
const UNALLOCATED = new HashTable(1)

export class NumberMap {
  /** The only table, or the first shard. */
  #table = UNALLOCATED
  /** Undefined, or at least two tables. */
  #shards: HashTable[] | undefined = undefined
  #size = 0

  get size(): number {
    return this.#size
  }

  has(key: number): boolean {
    return this.get(key) !== undefined
  }

  get(key: number): number | undefined {
    if (this.#size === 0) return undefined
    const hash = hashOf(key)
    return this.#tableOf(hash).get(key, hash)
  }

  set(key: number, value: number): void {
    assert(key > 0, 'a key is a positive integer')
    const { slots } = this.#table
    if (slots < SHARD_SLOTS && (this.#size + 1) * 2 > slots && !this.has(key))
      this.#table = this.#table.resized(Math.max(SLOTS_INITIAL, slots * 2))

    const hash = hashOf(key)
    const table = this.#tableOf(hash)
    if (!table.set(key, hash, value)) return
    this.#size += 1
    // The second condition needs keys that the hash spreads badly. Each split then comes closer to the crowded shard.
    if (this.#size > (this.#shards?.length ?? 1) * SHARD_ENTRIES || table.size > SHARD_SLOTS * 0.75) this.#split()
  }

  /** Returns whether the key was present. */
  delete(key: number): boolean {
    if (this.#size === 0) return false
    const hash = hashOf(key)
    if (!this.#tableOf(hash).delete(key, hash)) return false
    this.#size -= 1

    const shards = this.#shards
    const { slots } = this.#table
    if (shards !== undefined) {
      if (this.#size < ((shards.length - 1) * SHARD_ENTRIES) / 2) this.#merge(shards)
    } else if (slots > SLOTS_KEPT && this.#size < slots >>> 4) this.#table = this.#table.resized(slots >>> 2)
    return true
  }

  /** Returns a sorted copy of the keys. Not for the hot path. */
  sortedKeys(): Float64Array {
    const keys = new Float64Array(this.#size)
    let filled = this.#table.copyKeysTo(keys, 0)
    for (const shard of this.#shards?.slice(1) ?? NO_SHARDS) filled = shard.copyKeysTo(keys, filled)
    return keys.sort()
  }

  clear(): void {
    this.#table = UNALLOCATED
    this.#shards = undefined
    this.#size = 0
  }

  #tableOf(hash: number): HashTable {
    const shards = this.#shards
    return shards === undefined ? this.#table : (shards[shardOf(hash, shards.length)] as HashTable) // Within bounds.
  }

  #split(): void {
    this.#shards ??= [this.#table]
    const shards = this.#shards
    const added = shards.length
    const shard = new HashTable(SHARD_SLOTS)
    parentOf(added, shards).moveTo(shard, (hash) => shardOf(hash, added + 1) === added)
    shards.push(shard)
  }

  #merge(shards: HashTable[]): void {
    const last = shards.length - 1
    const [shard, parent] = [shards[last] as HashTable, parentOf(last, shards)] // There are at least two shards.
    if (shard.size + parent.size > SHARD_SLOTS / 2) return
    shard.copyTo(parent)
    shards.pop()
    if (shards.length === 1) this.#shards = undefined
  }
}

const NO_SHARDS: readonly HashTable[] = []

/** The low bits of a hash choose the slot, so the shard begins with the high ones. */
function shardOf(hash: number, shards: number): number {
  const bits = (hash >>> 16) | (hash << 16)
  const mask = -1 >>> Math.clz32(shards - 1)
  return (bits & mask) < shards ? bits & mask : bits & (mask >>> 1)
}

/** The shard from which shard `number` is split: the same number without its highest bit. */
function parentOf(number: number, shards: readonly HashTable[]): HashTable {
  return shards[number ^ (1 << (31 - Math.clz32(number)))] as HashTable // It is lower than `number`.
}
