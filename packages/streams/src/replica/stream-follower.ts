/** A replica's side of one replication session. The protocol and its invariants are described at `StreamLeader`. */
import type { NodeId } from '@warren/kernel'
import { isStandbyOf } from '@warren/model'
import { CorruptLogError, type StreamLog } from '@warren/storage'
import type { Open, StreamAddress, ToFollower, ToLeader } from '../protocol/stream-messages.ts'
import type { LocalReplica } from './local-replica.ts'
import type { StreamNode } from './stream-node.ts'

export class StreamFollower {
  readonly address: StreamAddress
  readonly #node: StreamNode
  readonly #replica: LocalReplica
  readonly #leader: NodeId
  readonly #session: number
  /** Defined while the log is a prefix of the leader's, and accepts chunks. */
  #log: StreamLog | undefined = undefined
  #confirmableIndex = Number.POSITIVE_INFINITY
  #isFlushDue = false
  #isAckWithheld = false
  #isClosed = false

  constructor(node: StreamNode, replica: LocalReplica, leader: NodeId, address: StreamAddress, session: number) {
    this.#node = node
    this.#replica = replica
    this.#leader = leader
    this.address = address
    this.#session = session
  }

  open(leader: Open): void {
    const replica = this.#replica
    this.#confirmableIndex = leader.confirmableIndex
    this.#change(async () => {
      await replica.open().catch((error: unknown) => this.#setAside(error))
      await replica.match(leader, this.#isWanted)
      await replica.unverifyIfBehind(leader)
    })
  }

  receive(message: Exclude<ToFollower, { kind: 'open' }>, bytes: Buffer): void {
    const log = this.#log
    if (message.session !== this.#session || log === undefined) return
    if (message.kind === 'commit') this.#replica.commit(message.point)
    else if (message.kind === 'release') this.#release(log, message.index)
    else if (message.kind === 'base') this.#change(() => this.#startOver(log, bytes))
    else if (message.fromIndex === log.endIndex && log.appendChunks(bytes)) this.#flushLater(log)
    else {
      this.#node.log.warn('stream replica received invalid chunks: restarting replication', this.#replica.logFields)
      this.#restart()
    }
  }

  tick(): void {
    if (this.#isAckWithheld && this.#log !== undefined) this.#acknowledge(this.#log)
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#pause()
  }

  /**
   * The alarm of a standby member blocks no publisher. The leader's window stops the chunks instead, before they fill the
   * disk.
   */
  #acknowledge({ syncedIndex }: StreamLog): void {
    const isStandby = isStandbyOf(this.#replica.record, this.#node.nodeId)
    this.#isAckWithheld = isStandby && this.#node.hasStandbyDiskAlarm()
    if (!this.#isAckWithheld) this.#send({ kind: 'ack', session: this.#session, syncedIndex })
  }

  #release(log: StreamLog, index: number): void {
    const { released } = this.#node
    const { uid } = this.#replica
    released.record(uid, log, index)
    this.#keepReleasedTracking(log)
    released.whenStored(uid, () => this.#isClosed || this.#send({ kind: 'released', session: this.#session, index }))
  }

  /** A promotion needs the consumers' positions at the released index (PROMOTED-1). */
  #keepReleasedTracking(log: StreamLog): void {
    const { nodeId, released } = this.#node
    const { uid, record } = this.#replica
    if (isStandbyOf(record, nodeId)) log.keepTrackingAt(released.indexIn(uid, log))
  }

  readonly #isWanted = (): boolean => !this.#isClosed

  async #setAside(openError: unknown): Promise<void> {
    const maySetAside = openError instanceof CorruptLogError && (await this.#replica.prepareToDiscard(this.#isWanted))
    if (!maySetAside) throw openError
    await this.#replica.setAside(openError)
  }

  async #startOver(log: StreamLog, base: Buffer): Promise<void> {
    await this.#replica.prepareToDiscard(this.#isWanted)
    if (this.#isClosed) return

    this.#node.log.info("stream replica is behind the leader's retention: starting over", this.#replica.logFields)
    if (!(await this.#replica.replace(() => log.reset(base)))) throw new Error("the leader's base is invalid")
  }

  /** Changes the log, and then tells the leader where it ends. */
  #change(change: () => Promise<void>): void {
    const replica = this.#replica
    this.#pause()
    const task = async (): Promise<void> => {
      if (this.#isClosed) return
      await change()
      const log = await replica.open()
      if (!this.#isClosed && log.syncedIndex >= this.#confirmableIndex) await log.markVerified()
      if (this.#isClosed) return
      this.#log = log
      this.#keepReleasedTracking(log)
      replica.becomeCurrent(log, this.#confirmableIndex)
      replica.onSynced = () => this.#acknowledge(log)
      const { endIndex, syncedIndex, isUnverified, isOnlyCut } = log
      this.#send({ kind: 'have', session: this.#session, endIndex, syncedIndex, isPartial: isUnverified, isOnlyCut })
    }
    replica.run(task, () => this.#restart())
  }

  #pause(): void {
    this.#log = undefined
    this.#replica.isCurrent = false
    this.#replica.onSynced = () => {}
  }

  #restart(): void {
    if (this.#isClosed) return
    this.close()
    this.#send({ kind: 'restart', session: this.#session })
  }

  #flushLater(log: StreamLog): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    this.#node.network.later(() => {
      this.#isFlushDue = false
      log.flush()
    })
  }

  #send(message: ToLeader): void {
    this.#node.network.send(this.#leader, this.address, message)
  }
}
