/**
 * Carries out what a RaftNode asks for: persist, then send, then apply. It decides nothing.
 *
 * D1 One Ready is being persisted at a time. Inputs that arrive meanwhile gather in the node, so that all proposals of
 *    that time share the next append and its one sync.
 * D2 `messages` go out only after everything in their Ready is durable; `messagesNow` never waits.
 * D3 Entries are applied in order, once each, and only after they are durable here. A Ready's are, for it has them from one
 *    before; what is new in it goes to the disk meanwhile.
 * D4 A store that fails is not asked again: the host is told once and nothing more is sent.
 * D5 A snapshot is restored a step per turn, so that a large one does not stall the node. Its Ready is in flight until
 *    then: nothing is applied in between, and only `messagesNow` (heartbeats, votes refused) go out.
 * D6 So it is with entries that change much (a node comes or goes that leads thousands of queues): each ends its turn, and
 *    what has arrived meanwhile comes before the next.
 */
import type { Clock, Timers } from '@warren/kernel'
import type { Entry, HardState, Message, RaftNode, Ready, Snapshot } from '@warren/raft'
import type { RaftStore } from '../interfaces/raft-store.ts'
import { CommitPace } from './commit-pace.ts'
import { DiskPace } from './disk-pace.ts'
import { SnapshotMaker, type SnapshotParts } from './snapshot-maker.ts'

export interface RaftDriverHost {
  send(message: Message): void
  /** How many changes it made. */
  apply(entry: Entry): number
  /** A snapshot from the leader is to take the state machine's place. The steps of it; the last one makes the change. */
  beginRestore(snapshot: Snapshot): RestoreSteps
  /** The state as of the last applied entry, in pieces. */
  beginSnapshot(): SnapshotParts
  /** Role, leader, configuration, reads: everything in a Ready that waits for nothing. After its entries were applied. */
  turned(ready: Ready): void
  failed(error: Error): void
}

export interface RestoreSteps {
  /** A few milliseconds' work. True when all is done. */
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
  /** How large the snapshot on disk is; 0 for none. */
  readonly snapshotBytes: number
}

/** In a Ready that has any. */
const CALM_ENTRIES = 2

export class RaftDriver {
  readonly #node: RaftNode
  readonly #store: RaftStore
  readonly #host: RaftDriverHost
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #pace = new DiskPace()
  readonly commits = new CommitPace()
  readonly #snapshots: SnapshotMaker
  readonly #turnChangesMax: number
  /** The newest one, while only its commit index is not on disk. */
  #unsavedHardState: HardState | undefined = undefined
  #averageEntries = 1
  #isScheduled = false
  /** This round of the event loop has seen `turnChangesMax` changes. */
  #isRoundFull = false
  /** Of the Ready under way: to be applied, and to be persisted (and restored); 0 without one. */
  #partsUnderWay = 0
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
      timers: options.timers,
      logBytesMax: options.snapshotLogBytes,
      stateBytes: options.snapshotBytes,
      begin: () => this.#host.beginSnapshot(),
      made: () => this.wake(),
      failed: (error) => this.#fail(error),
    })
  }

  /** The node was given an input: look at what it wants once this turn's inputs are all in. */
  wake(): void {
    if (this.#isScheduled || this.#isStopped) return
    this.#isScheduled = true
    this.#whenFree(() => {
      this.#isScheduled = false
      this.#turn()
    })
  }

  /** As `wake`, but now: this turn's inputs are in already. */
  run(): void {
    this.#turn()
  }

  /** As `wake`; while little is to be done at a time, now, once in a round of the loop: what it sends leaves a round earlier. */
  hurry(): void {
    if (this.#isScheduled || this.#isStopped) return
    this.wake()
    if (this.isCalm) this.#turn()
  }

  /** An input that is to be sent on comes alone, on average: to wait for others is of no use. */
  get isCalm(): boolean {
    return this.#averageEntries < CALM_ENTRIES
  }

  /** What waits for nothing goes to the peers and to the disk now. Calls nobody back: what is to be applied is so a little later. */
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
    if (this.#isStopped) return
    const ready = this.#next()
    if (ready !== undefined) this.#apply(ready, 0)
  }

  /** The next Ready, on its way to the disk and to the peers, and yet to be applied. */
  #next(): Ready | undefined {
    this.#node.setDiskFirst(!this.isCalm && this.#pace.isQuick(this.#clock.nowMs()))
    if (this.#partsUnderWay > 0) {
      for (const message of this.#node.takeMessagesNow()) this.#host.send(message)
      return undefined
    }
    if (this.#isRoundFull) {
      this.wake()
      return undefined
    }
    const ready = this.#node.ready()
    if (ready === undefined) return undefined
    const { length } = ready.entries
    this.commits.note(ready, this.#clock.nowMs())
    if (length > 0) this.#averageEntries += (length - this.#averageEntries) / 8
    this.#send(ready.messagesNow)
    if (ready.hardState !== undefined) this.#unsavedHardState = ready.hardState
    this.#partsUnderWay = isToBeWritten(ready) ? 2 : 1
    if (isToBeWritten(ready)) this.#persist(ready)
    return ready
  }

  #send(messages: readonly Message[]): void {
    if (this.#isStopped) return
    for (const message of messages) this.#host.send(message)
  }

  /** The entries from the one at `at` on, then the rest. */
  #apply(ready: Ready, at: number): void {
    let changes = 0
    for (let i = at; i < ready.committed.length; i += 1) {
      if (this.#isStopped) return // By a listener, or since the last turn.
      if (this.#isRoundFull) {
        this.#whenFree(() => this.#apply(ready, i))
        return
      }
      const made = this.#host.apply(ready.committed[i] as Entry) // Within bounds.
      this.#snapshots.applied(made)
      changes += made
      if (changes >= this.#turnChangesMax) this.#fillRound()
    }
    if (!this.#isStopped) this.#applied(ready)
  }

  /** What is called for `soon` by an input comes before the next input; what that calls for comes after it. */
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
    this.#host.turned(ready)
    if (this.#isStopped) return
    // A commit index alone is a hint that the next sync takes along.
    if (!isToBeWritten(ready)) this.#send(ready.messages)
    this.#finishPart(ready)
  }

  #persist(ready: Ready): void {
    const { entries, snapshot } = ready
    const hardState = this.#unsavedHardState
    this.#unsavedHardState = undefined
    this.#pace.began(this.#clock.nowMs())
    this.#store.persist({ hardState, entries, snapshot }, (error) => {
      if (this.#isStopped) return
      this.#pace.ended(this.#clock.nowMs())
      if (error !== undefined) return this.#fail(error)
      this.#send(ready.messages)
      if (ready.snapshot === undefined) {
        this.#finishPart(ready)
        if (this.isCalm) this.#turn()
        return
      }
      this.#snapshots.abandon() // What was being made is older than what just came.
      this.#restore(ready, this.#host.beginRestore(ready.snapshot))
    })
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

function isToBeWritten({ mustSync, entries, snapshot }: Ready): boolean {
  return mustSync || entries.length > 0 || snapshot !== undefined
}
