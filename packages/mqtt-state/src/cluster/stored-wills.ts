/** The copies of wills in a cluster of one node, which has no backup. Each is a note of the node in the message log. */

import type { VhostName } from '@warren/kernel'
import type { Lease } from '@warren/resources'
import type { BrokerContext } from '@warren/session'

const NOTE_PREFIX = 'will '
/** The heap memory of a note and of its entry here, besides its text. */
const NOTE_BYTES = 256

interface StoredCopy {
  readonly key: string
  readonly will: { readonly space: { readonly vhost: VhostName } } | undefined
}

export class StoredWills<Copy extends StoredCopy> {
  readonly #broker: BrokerContext
  /** By client. A note has a name of its own, because a client's key can exceed the limit of a name. */
  readonly #notes = new Map<string, { readonly name: string; readonly lease: Lease }>()
  #serial = 0

  constructor(broker: BrokerContext) {
    this.#broker = broker
  }

  /** Returns the copies that earlier runs have left. Call once. */
  recover(): readonly Copy[] {
    const notes = [...this.#broker.directory.messageLog.nodeNotes()].filter(([name]) => name.startsWith(NOTE_PREFIX))
    return notes.map(([name, text]) => {
      const copy = JSON.parse(text) as Copy // Written by `set`, and protected by the log's checksums.
      this.#remember(copy, name, text)
      return copy
    })
  }

  /** An alarm does not stop connections, so their notes would pile up in memory while the log cannot write them. */
  get hasCapacity(): boolean {
    const { messageLog } = this.#broker.directory
    return !messageLog.isDiskFull && messageLog.unsyncedBytes <= this.#broker.config.unsyncedBytesMax
  }

  /** The clients that have a stored copy. */
  keys(): Iterable<string> {
    return this.#notes.keys()
  }

  has(key: string): boolean {
    return this.#notes.has(key)
  }

  /** Replaces or deletes the client's copy. The log syncs it at the end of the turn. */
  set(key: string, copy: Copy | undefined): void {
    const { directory, incarnation } = this.#broker
    const known = this.#notes.get(key)
    if (known === undefined && copy === undefined) return
    this.#serial += 1
    const name = known?.name ?? `${NOTE_PREFIX}${incarnation} ${this.#serial}`
    const text = copy === undefined ? '' : JSON.stringify(copy)
    directory.messageLog.appendNodeNote(name, text)
    directory.turn.logDirty()
    known?.lease.release()
    if (copy === undefined) this.#notes.delete(key)
    else this.#remember(copy, name, text)
  }

  #remember({ key, will }: Copy, name: string, text: string): void {
    const { account } = this.#broker
    const lease = (will === undefined ? account : account.ofVhost(will.space.vhost)).lease('subscription')
    lease.resizeAdmitted(NOTE_BYTES + text.length) // The will was admitted with its connection, or is recovered.
    this.#notes.set(key, { name, lease })
  }
}
