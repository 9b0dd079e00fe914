/** Records the state that a node's Raft log has reported as durable, across the starts of the node. */
import type { RaftEntry, RaftStore } from '@warren/cluster'
import type { RaftSource } from '@warren/server/lifecycle'
import type { DurableLog } from './raft-safety.ts'

type Persisted = Parameters<RaftStore['persist']>[0]
/** Observes entries that are being written. `termBefore` is the term of the preceding entry, if known. */
type OnAppend = (entries: readonly RaftEntry[], termBefore: number | undefined) => void

export class DurableRaftLog implements DurableLog {
  hardState: DurableLog['hardState'] = { term: 0, votedFor: undefined, commitIndex: 0 }
  firstIndex = 1
  lastIndex = 0
  readonly #terms = new Map<number, number>()
  /** The log including its unfinished writes, which a node with a full disk applies (DRIVER-7). */
  written: DurableRaftLog = this

  /** Starts from the recovered state, and follows the writes. `onStored` is called whenever all have finished. */
  static observe({ store, recovery }: RaftSource, onAppend: OnAppend, onStored: () => void): DurableRaftLog {
    const { hardState, snapshot, entries } = recovery
    const durable = new DurableRaftLog()
    const written = new DurableRaftLog()
    durable.written = written
    const recovered = { hardState, snapshot, entries: entries.filter(({ index }) => index > (snapshot?.index ?? 0)) }
    for (const log of [durable, written]) log.#note(recovered)
    const persist = store.persist.bind(store)
    let unfinished = 0
    store.persist = (parts, done) => {
      unfinished += 1
      written.#reportAppend(parts, onAppend)
      written.#note(parts)
      persist(parts, (error) => {
        if (error === undefined) durable.#note(parts)
        unfinished -= 1
        if (unfinished === 0) onStored()
        done(error)
      })
    }
    return durable
  }

  termAt(index: number): number | undefined {
    return index <= this.lastIndex ? this.#terms.get(index) : undefined
  }

  #reportAppend({ entries, snapshot }: Persisted, onAppend: OnAppend): void {
    const first = entries?.[0]
    if (entries === undefined || first === undefined) return
    onAppend(entries, snapshot?.index === first.index - 1 ? snapshot.term : this.termAt(first.index - 1))
  }

  #note({ hardState, snapshot, entries }: Persisted): void {
    if (hardState !== undefined) this.hardState = hardState
    if (snapshot !== undefined) {
      const isInside = this.termAt(snapshot.index) === snapshot.term
      this.#terms.set(snapshot.index, snapshot.term)
      this.firstIndex = snapshot.index + 1
      if (!isInside) this.lastIndex = snapshot.index
    }
    for (const { index, term } of entries ?? []) {
      this.#terms.set(index, term)
      this.lastIndex = index
    }
  }
}
