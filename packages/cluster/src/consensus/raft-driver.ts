/**
 * Performs the effects that a RaftNode requests: persist, then send, then apply. It makes no decisions.
 *
 * DRIVER-1 One Ready is persisted at a time. Meanwhile inputs accumulate in the node, so that they share the next sync.
 * DRIVER-2 `messages` are sent only after everything in their Ready is durable; `messagesNow` never waits.
 * DRIVER-3 Entries are applied in order, once each, and only after they are durable locally. The committed entries of a
 * Ready were persisted by an earlier one, so they are applied while its new entries are being written.
 * DRIVER-4 A failed store is not retried: the host is notified once and nothing more is sent.
 * DRIVER-5 A snapshot is restored one step per turn, so that a large one does not stall the node. Its Ready stays in
 * flight until then: nothing is applied, and only `messagesNow` (heartbeats, refused votes) are sent.
 * DRIVER-6 An entry with many changes, such as nodeDown for the leader of thousands of queues, ends the turn. Inputs
 * that arrived meanwhile are handled before the next entry.
 * DRIVER-7 The exception to DRIVER-1 to DRIVER-3: a follower whose store waits for disk space goes on without it, so that it
 * keeps applying changes and serving clients. Until those writes are durable, it sends no vote and acknowledges only
 * entries that are committed already. No majority therefore depends on state that its restart would lose. A heartbeat
 * that reports this precedes each such acknowledgement, so the leader does not count the entries as stored. A follower
 * whose disk is slow or hangs does the same, while a healthy majority does not need it.
 * DRIVER-8 Such a node may restart without the others, and would then discard the messages of the queues that it leads
 * or mirrors only by unstored entries. So no confirm depends on its copy of those queues (`MetadataAccess.isStored`).
 * DRIVER-9 A snapshot of a large state collects its records over several turns. No entry is applied meanwhile.
 * DRIVER-10 If the host asks for it, entries are applied only after the commit index that covers them is durable.
 * DRIVER-11 An entry that the host applies in slices gets one slice per turn. Its Ready stays in flight, as in DRIVER-5,
 * but the host learns of confirmed reads between the slices, so that it can extend the leases.
 * DRIVER-12 A large state applies more entries per turn. While its replicas rejoin, turns are long and each queue adds
 * entries. A node that has fallen behind would not catch up until the end, and serves no client without its lease.
 */
import type { Clock, Timers } from '@warren/kernel'
import type { Entry, HardState, Message, RaftNode, ReadState, Ready, Snapshot } from '@warren/raft'
import type { RaftStore } from '../interfaces/raft-store.ts'
import { CommitLatency } from './commit-latency.ts'
import { DiskLatency } from './disk-latency.ts'
import { SnapshotMaker, type SnapshotParts } from './snapshot-maker.ts'

export interface RaftDriverHost {
  send(message: Message): void
  /** Returns the number of changes that the entry made. */
  apply(entry: Entry): number
  /** Whether the last call of `apply` has left slices, and must be repeated with the same entry (DRIVER-11). */
  hasUnfinishedEntry?(): boolean
  /** Called after each such slice. A read may be reported again, also by `readyHandled`. */
  readsConfirmed?(reads: readonly ReadState[]): void
  /** DRIVER-12. Multiplies the limits on the entries of a Ready and on the changes of a turn. Default: 1. */
  batchScale?(): number
  /** Whether a restart without a leader must reach the state that was applied before (DRIVER-10). */
  storesCommitFirst(): boolean
  /** Whether the disk is slow or hangs, and a majority does without it (DRIVER-7). */
  mayWriteBehind?(): boolean
  /** Called with true before each unstored entry or snapshot is applied, and with false once all are stored. */
  setAheadOfStore(isAhead: boolean): void
  /** Starts replacing the state with a snapshot from the leader. The replacement takes effect in the last step. */
  beginRestore(snapshot: Snapshot): RestoreSteps
  /** Starts encoding the state as of the last applied entry. */
  beginSnapshot(): SnapshotParts
  /** Reports the role, leader, configuration and read states of a Ready, after its entries were applied. */
  readyHandled(ready: Ready): void
  failed(error: Error): void
}

export interface RestoreSteps {
  /** Does a few milliseconds of work. Returns true when the restore is complete. */
  step(): boolean
}

interface RaftDriverOptions {
  readonly node: RaftNode
  readonly store: RaftStore
  readonly host: RaftDriverHost
  readonly clock: Clock
  readonly timers: Timers
  readonly snapshotLogBytes: number
  readonly turnChangesMax: number
  /** The size of the stored snapshot, or 0 if there is none. */
  readonly snapshotBytes: number
}

/** The load counts as low while non-empty Readys have fewer entries than this on average. */
const LOW_LOAD_ENTRIES = 2
/** The writes of DRIVER-7 are in memory. Beyond this, about 200,000 changes, the node waits for its disk. */
const BEHIND_BYTES_MAX = 64 * 1024 ** 2
/** The memory of an entry besides its data. */
const ENTRY_BYTES = 200

/** A commit index is stored with the next entries, or by itself once the log has been idle for this long. */
const UNSAVED_COMMIT_MS = 300

export class RaftDriver {
  readonly #node: RaftNode
  readonly #store: RaftStore
  readonly #host: RaftDriverHost
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #pace = new DiskLatency()
  readonly commits = new CommitLatency()
  /** Counts the writes of DRIVER-7, which end in order. */
  readonly writesBehind = { begun: 0, ended: 0 }
  readonly #snapshots: SnapshotMaker
  readonly #turnChangesMax: number
  /** The newest hard state, if its commit index has not been persisted yet. */
  #unsavedHardState: HardState | undefined = undefined
  #persistedAtMs = 0
  #averageEntries = 1
  #isScheduled = false
  /** Whether `turnChangesMax` changes were applied in this event loop iteration. */
  #isRoundFull = false
  /** How many parts of the current Ready are unfinished: applying, and persisting with any restore. */
  #partsUnderWay = 0
  /** Whether the current Ready has a write, which sends its messages. */
  #isWritten = false
  /** The current Ready, while the driver waits for its write. */
  #writing: Ready | undefined = undefined
  /** The current Ready, if it is applied only after its write (DRIVER-10). */
  #deferred: Ready | undefined = undefined
  /** The size of the unfinished writes that the driver no longer waits for (DRIVER-7). */
  #behindBytes = 0
  /** The lowest index in those writes. */
  #unstoredIndex = Number.POSITIVE_INFINITY
  #isStopped = false

  constructor(options: RaftDriverOptions) {
    this.#node = options.node
    this.#store = options.store
    this.#host = options.host
    this.#clock = options.clock
    this.#timers = options.timers
    this.#turnChangesMax = options.turnChangesMax
    this.#snapshots = new SnapshotMaker({
      node: options.node,
      store: options.store,
      clock: options.clock,
      timers: options.timers,
      logBytesMax: options.snapshotLogBytes,
      stateBytes: options.snapshotBytes,
      begin: () => this.#host.beginSnapshot(),
      made: () => this.wake(),
      failed: (error) => this.#fail(error),
    })
  }

  /** Schedules a turn for when all inputs of this event loop iteration have been received. */
  wake(): void {
    if (this.#isScheduled || this.#isStopped) return
    this.#isScheduled = true
    // DRIVER-11: each slice fills its round, so a turn that waited for a free round would send no heartbeat until the last.
    this.#timers.soon(() => {
      this.#isScheduled = false
      this.#turn()
    })
  }

  /** Runs a turn now. The caller has already collected this iteration's inputs. */
  run(): void {
    this.#turn()
  }

  /** Like `wake`, but under low load also runs a turn at once, so that messages leave one iteration earlier. */
  hurry(): void {
    if (this.#isScheduled || this.#isStopped) return
    this.wake()
    if (this.isLoadLow) this.#turn()
  }

  /** Whether entries usually arrive one at a time, so that waiting to batch them gains nothing. */
  get isLoadLow(): boolean {
    return this.#averageEntries < LOW_LOAD_ENTRIES
  }

  /** Starts sending and persisting now, but applies entries later, so that no callback runs inside this call. */
  begin(): void {
    if (this.#isStopped) return
    const ready = this.#next()
    if (ready !== undefined) this.#timers.soon(() => this.#apply(ready, 0))
  }

  /** Nothing is sent, applied or persisted after this. */
  stop(): void {
    this.#isStopped = true
    this.#snapshots.stop()
  }

  #turn(): void {
    const isStoreLate = this.#store.isBlocked === true || (this.#writing && this.#host.mayWriteBehind?.()) === true
    if (!this.#isStopped && isStoreLate) this.#writeBehind()
    if (this.#isStopped) return
    const ready = this.#next()
    if (ready !== undefined) this.#apply(ready, 0)
  }

  /** A follower whose store waits for disk space continues without it, so that it keeps serving clients. */
  #writeBehind(): void {
    const ready = this.#writing
    const { role } = this.#node
    if (ready === undefined || role === 'leader' || role === 'candidate' || this.#behindBytes > BEHIND_BYTES_MAX) return
    this.#behindBytes += bytesOf(ready)
    this.writesBehind.begun += 1
    const firstIndex = ready.snapshot?.index ?? ready.entries[0]?.index ?? Number.POSITIVE_INFINITY
    this.#unstoredIndex = Math.min(this.#unstoredIndex, firstIndex)
    this.#node.setWriteBehind(true)
    // A deferred Ready is now applied without its commit index being durable (DRIVER-10).
    if (ready.snapshot !== undefined || ready === this.#deferred) this.#host.setAheadOfStore(true)
    this.#written(ready)
  }

  /** Takes the next Ready and starts to send and persist it. The caller applies the Ready that it receives. */
  #next(): Ready | undefined {
    const isBlocked = this.#store.isBlocked === true
    this.#node.setDiskFirst(!this.isLoadLow && !isBlocked && this.#pace.isQuick(this.#clock.nowMs()))
    if (this.#partsUnderWay > 0) {
      for (const message of this.#node.takeMessagesNow()) this.#host.send(message)
      return undefined
    }
    if (this.#isRoundFull) {
      this.wake()
      return undefined
    }
    const ready = this.#node.ready(this.#host.batchScale?.())
    if (ready === undefined) return undefined
    const { length } = ready.entries
    this.commits.note(ready, this.#clock.nowMs())
    if (length > 0) this.#averageEntries += (length - this.#averageEntries) / 8
    this.#send(ready.messagesNow)
    if (ready.hardState !== undefined) this.#unsavedHardState = ready.hardState
    const hasNewCommit =
      ready.committed.length > 0 && ready.snapshot === undefined && this.#unsavedHardState !== undefined
    const isDeferred = hasNewCommit && this.#host.storesCommitFirst()
    this.#deferred = isDeferred ? ready : undefined
    this.#isWritten = isDeferred || isToBeWritten(ready) || this.#isCommitOverdue()
    this.#partsUnderWay = this.#isWritten ? 2 : 1
    if (this.#isWritten) this.#persist(ready)
    return isDeferred ? undefined : ready
  }

  /** MAJORITY-1, MAJORITY-3. A majority of older disks would otherwise replace the last entry as an uncommitted one. */
  #isCommitOverdue(): boolean {
    if (this.#unsavedHardState === undefined || this.#node.configuration.voters.length < 3) return false
    const isStoreFree = this.#behindBytes === 0 && this.#store.isBlocked !== true
    return isStoreFree && this.#clock.nowMs() - this.#persistedAtMs >= UNSAVED_COMMIT_MS
  }

  #send(messages: readonly Message[]): void {
    if (this.#isStopped) return
    for (const message of messages) {
      if (this.#behindBytes === 0) this.#host.send(message)
      else this.#sendWithoutPromise(message)
    }
  }

  /** DRIVER-7. A message of an earlier term may refer to entries that have been replaced. */
  #sendWithoutPromise(message: Message): void {
    const { term, commitIndex } = this.#node
    if (message.term !== term || message.kind === 'requestVote' || message.kind === 'requestVoteReply') return
    const isAhead = message.kind === 'appendEntriesReply' && message.matchIndex > commitIndex
    this.#host.send(isAhead ? { ...message, matchIndex: commitIndex } : message)
  }

  /** Applies the committed entries from position `at` on, then completes the Ready. */
  #apply(ready: Ready, at: number): void {
    const changesMax = this.#turnChangesMax * (this.#host.batchScale?.() ?? 1)
    let changes = 0
    for (let i = at; i < ready.committed.length; i += 1) {
      if (this.#isStopped) return // A listener may have stopped the driver.
      if (this.#isRoundFull || this.#snapshots.isCollecting) {
        this.#whenFree(() => this.#apply(ready, i))
        return
      }
      const entry = ready.committed[i] as Entry // Within bounds.
      if (entry.index >= this.#unstoredIndex) this.#host.setAheadOfStore(true)
      const made = this.#host.apply(entry)
      this.#snapshots.applied(made)
      if (this.#host.hasUnfinishedEntry?.() === true) {
        this.#fillRound()
        this.#host.readsConfirmed?.([...ready.readStates, ...this.#node.takeReadStates()])
        this.#whenFree(() => this.#apply(ready, i))
        return
      }
      changes += made
      if (changes >= changesMax) this.#fillRound()
    }
    if (!this.#isStopped) this.#applied(ready)
  }

  /** Pauses applying (DRIVER-6). One `soon` would run before the next I/O input; the nested one runs after it. */
  #fillRound(): void {
    this.#isRoundFull = true
    this.#timers.soon(() =>
      this.#timers.soon(() => {
        this.#isRoundFull = false
      }),
    )
  }

  #whenFree(callback: () => void): void {
    this.#timers.soon(() => (this.#isRoundFull ? this.#whenFree(callback) : callback()))
  }

  #applied(ready: Ready): void {
    this.#host.readyHandled(ready)
    if (this.#isStopped) return
    // A changed commit index alone is only a hint, and is persisted with the next sync.
    if (!this.#isWritten) this.#send(ready.messages)
    this.#finishPart(ready)
  }

  #persist(ready: Ready): void {
    const { entries, snapshot } = ready
    const hardState = this.#unsavedHardState
    this.#persistedAtMs = this.#clock.nowMs()
    this.#unsavedHardState = undefined
    this.#pace.began(this.#clock.nowMs())
    this.#writing = ready
    this.#store.persist({ hardState, entries, snapshot }, (error) => {
      if (this.#isStopped) return
      this.#pace.ended(this.#clock.nowMs())
      if (error !== undefined) return this.#fail(error)
      if (this.#writing === ready) {
        this.#written(ready)
        if (this.isLoadLow && snapshot === undefined) this.#turn()
        return
      }
      this.#behindBytes -= bytesOf(ready)
      this.writesBehind.ended += 1
      if (this.#behindBytes > 0) return
      this.#unstoredIndex = Number.POSITIVE_INFINITY
      this.#node.setWriteBehind(false)
      this.#host.setAheadOfStore(false)
    })
  }

  #written(ready: Ready): void {
    this.#writing = undefined
    this.#send(ready.messages)
    if (ready.snapshot === undefined) {
      this.#finishPart(ready)
      if (this.#deferred === ready) this.#apply(ready, 0)
      return
    }
    this.#snapshots.abandon() // A local snapshot in progress is older than the received one.
    this.#restore(ready, this.#host.beginRestore(ready.snapshot))
  }

  #restore(ready: Ready, steps: RestoreSteps): void {
    if (this.#isStopped) return
    if (steps.step()) this.#finishPart(ready)
    else this.#timers.soon(() => this.#restore(ready, steps))
  }

  #finishPart(ready: Ready): void {
    this.#partsUnderWay -= 1
    if (this.#partsUnderWay > 0) return
    this.#node.advance(ready)
    this.#snapshots.consider(ready.snapshotNeeded)
    this.wake()
  }

  #fail(error: Error): void {
    if (this.#isStopped) return
    this.stop()
    this.#host.failed(error)
  }
}

/** Always above zero. */
function bytesOf({ entries, snapshot }: Ready): number {
  return entries.reduce((sum, { data }) => sum + data.length + ENTRY_BYTES, ENTRY_BYTES + (snapshot?.state.length ?? 0))
}

function isToBeWritten({ mustSync, entries, snapshot }: Ready): boolean {
  return mustSync || entries.length > 0 || snapshot !== undefined
}
