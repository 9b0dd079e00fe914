/**
 * This node's connection to the current leader of one stream, which may be this node. A connection ends with the epoch or
 * with the session of the lane. Questions outlive it, and are asked again, in order, on the next.
 */

import type { QueueError } from '@warren/broker'
import { LEADERLESS_MS_MAX } from '@warren/broker'
import { fail, type NodeId } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { LeaderQuestion, StreamAddress, ToLeader } from '../protocol/stream-messages.ts'
import type { Reply } from '../protocol/stream-network.ts'
import type { StreamNode } from '../replica/stream-node.ts'

interface Connection extends StreamAddress {
  readonly leader: NodeId
}

interface OpenQuestion {
  readonly question: LeaderQuestion
  readonly done: Reply
  deadlineMs: number
  /** Its id on the current connection, or 0 until it has been sent. */
  id: number
}

export interface LinkListener {
  /** Called before the questions are asked again. */
  connected(): void
  disconnected(): void
  /** Calls `send`, possibly at once, when this node's earlier writes have been sent on the current connection. */
  afterWrites(send: () => void): void
  /** As in `PacedSender`. */
  earliestTimeoutMs(): number
}

/** The answers to these questions need not reflect this node's uncommitted writes. */
const OVERTAKING: ReadonlySet<LeaderQuestion['kind']> = new Set(['fetch', 'statistics', 'status', 'timeAt'])

export class LeaderLink {
  record: QueueRecord
  readonly #node: StreamNode
  readonly #listener: LinkListener
  readonly #questions = new Set<OpenQuestion>()
  #connection: Connection | undefined = undefined
  #closedWith: QueueError | undefined = undefined
  #relayed = 0

  /** Call `update` to connect. */
  constructor(node: StreamNode, record: QueueRecord, listener: LinkListener) {
    this.#node = node
    this.record = record
    this.#listener = listener
  }

  get isConnected(): boolean {
    return this.#connection !== undefined
  }

  /** Whether a message with this origin belongs to the current connection. */
  isFromLeader(from: NodeId, epoch: number): boolean {
    return this.#connection?.leader === from && this.#connection.epoch === epoch
  }

  /** The metadata or a lane has changed. */
  update(record: QueueRecord): void {
    const { nodeId, leadership, network } = this.#node
    const { uid, epoch, leader, state } = record
    this.record = record
    if (this.#closedWith !== undefined) return
    const isReachable = leader === nodeId ? leadership.covers(record) : state !== 'down' && network.isOpen(leader)
    if (!isReachable || !this.isFromLeader(leader, epoch)) this.#disconnect()
    if (state === 'down') this.#failWhere(() => true, { kind: 'leaderDown' })
    if (!isReachable || this.isConnected) return
    this.#connection = { uid, epoch, leader }
    this.#listener.connected()
    for (const open of this.#questions) if (open.id === 0) this.#send(open)
  }

  reconnect(): void {
    this.#disconnect()
    this.update(this.record)
  }

  /** The message is dropped if there is no connection. */
  send(message: ToLeader, bytes?: Buffer): void {
    const connection = this.#connection
    if (connection !== undefined) this.#node.network.send(connection.leader, connection, message, bytes)
  }

  /** Sends a message for the coordinator through one other node. Repeated calls try the nodes in turn. */
  relay(message: unknown): void {
    const { metadata, network, nodeId } = this.#node
    const { uid, epoch, leader } = this.record
    const relays = [...metadata.current.members()].filter(({ id }) => id !== nodeId && network.isOpen(id))
    this.#relayed += 1
    const relay = relays[this.#relayed % relays.length]
    if (relay !== undefined) network.send(relay.id, { uid, epoch }, { kind: 'relay', leader, message })
  }

  ask<Value>(question: LeaderQuestion, done: Reply<Value>, timeoutMs = LEADERLESS_MS_MAX): void {
    const { network, clock } = this.#node
    const error = this.#closedWith ?? (this.record.state === 'down' ? ({ kind: 'leaderDown' } as const) : undefined)
    if (error !== undefined) {
      network.later(() => done(fail(error)))
      return
    }
    // The question determines the type of its answer.
    const open = { question, done: done as Reply, deadlineMs: clock.nowMs() + timeoutMs, id: 0 }
    this.#questions.add(open)
    this.#send(open)
  }

  tick(nowMs: number): void {
    if (this.#questions.size === 0) return
    for (const open of this.#questions) {
      if (open.id === 0) open.deadlineMs = Math.max(open.deadlineMs, this.#listener.earliestTimeoutMs())
    }
    this.#failWhere(({ deadlineMs }) => deadlineMs <= nowMs, { kind: this.isConnected ? 'timeout' : 'leaderDown' })
  }

  close(error: QueueError): void {
    this.#closedWith = error
    this.#disconnect()
    this.#failWhere(() => true, error)
  }

  #send(open: OpenQuestion): void {
    const connection = this.#connection
    if (connection === undefined) return
    const send = (): void => {
      if (open.id !== 0 || this.#connection !== connection || !this.#questions.has(open)) return
      open.id = this.#node.network.askLeader(connection.leader, connection, open.question, (result, bytes) => {
        this.#questions.delete(open)
        open.done(result, bytes)
      })
    }
    if (OVERTAKING.has(open.question.kind)) send()
    else this.#listener.afterWrites(send)
  }

  #disconnect(): void {
    if (this.#connection === undefined) return
    this.#connection = undefined
    for (const open of this.#questions) {
      this.#node.network.forget(open.id)
      open.id = 0
    }
    this.#listener.disconnected()
  }

  #failWhere(hasFailed: (open: OpenQuestion) => boolean, error: QueueError): void {
    for (const open of [...this.#questions].filter(hasFailed)) {
      this.#node.network.forget(open.id)
      if (this.#questions.delete(open)) open.done(fail(error))
    }
  }
}
