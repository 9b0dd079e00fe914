/**
 * Sends stream messages to any node, this one included, and matches replies to questions. Messages to one node arrive in
 * order, and are lost only when the session with that node closes. Nothing is delivered during a call of `send`.
 */

import type { QueueError, StreamPluginHost, TurnMember } from '@warren/broker'
import { type Epoch, fail, type NodeId, type QueueUid, type Result } from '@warren/kernel'
import {
  type Envelope,
  type LeaderQuestion,
  NO_BYTES,
  type NodeQuestion,
  type StreamAddress,
  type StreamMessage,
  writeEnvelope,
} from './stream-messages.ts'

/** Receives or gives the answer to a question. */
export type Reply<Value = unknown> = (result: Result<Value, QueueError>, bytes?: Buffer) => void

/** A node answers its questions from memory or with one disk read. */
const NODE_TIMEOUT_MS = 5_000
const NO_EPOCH = 0 as Epoch

interface OpenQuestion {
  readonly node: NodeId
  readonly deadlineMs: number
  readonly done: Reply
}

export class StreamNetwork implements TurnMember {
  isFlushScheduled = false
  readonly #host: StreamPluginHost
  readonly #receive: (from: NodeId, envelope: Envelope, bytes: Buffer) => void
  readonly #questions = new Map<number, OpenQuestion>()
  readonly #blocked = new Map<NodeId, Set<() => void>>()
  #tasks: (() => void)[] = []
  #lastId = 0

  constructor(host: StreamPluginHost, receive: (from: NodeId, envelope: Envelope, bytes: Buffer) => void) {
    this.#host = host
    this.#receive = receive
  }

  /** Runs `task` at the end of this turn, after all earlier tasks. A task may add tasks for the same turn. */
  later(task: () => void): void {
    if (this.#tasks.push(task) === 1) this.#host.turn.queueDirty(this)
  }

  flush(): void {
    for (const task of this.#tasks) task() // The iteration also visits the tasks that are added meanwhile.
    this.#tasks = []
  }

  isSelf(node: NodeId): boolean {
    return node === this.#host.nodeId
  }

  isOpen(node: NodeId): boolean {
    return this.isSelf(node) || this.#host.openLane(node) !== undefined
  }

  /** Returns true if the lane is congested. `retry` is then called when the lane is writable or has closed. */
  mustWait(node: NodeId, retry: () => void): boolean {
    if (this.#host.openLane(node)?.isCongested !== true) return false
    this.#blocked.set(node, (this.#blocked.get(node) ?? new Set<() => void>()).add(retry))
    return true
  }

  /** For another node, `bytes` is copied during the call. For this node it must not change afterwards. */
  send(to: NodeId, { uid, epoch }: StreamAddress, body: StreamMessage, bytes = NO_BYTES): void {
    const envelope = { uid, epoch, body }
    if (this.isSelf(to)) {
      this.later(() => this.#receive(to, envelope, bytes))
      return
    }
    const lane = this.#host.openLane(to)
    if (lane === undefined) return
    writeEnvelope(lane.writer, envelope, bytes)
    lane.scheduleFlush()
  }

  /** Returns the question's id. The caller enforces a deadline, and calls `forget` when it stops waiting. */
  askLeader(leader: NodeId, address: StreamAddress, question: LeaderQuestion, done: Reply): number {
    const id = this.#expect({ node: leader, deadlineMs: Number.POSITIVE_INFINITY, done })
    this.send(leader, address, { kind: 'askLeader', id, question })
    return id
  }

  /** With an `epoch`, the node answers only after it has applied that epoch. */
  askNode<Value>(node: NodeId, uid: QueueUid, question: NodeQuestion, done: Reply<Value>, epoch = NO_EPOCH): void {
    if (!this.isOpen(node)) {
      this.later(() => done(fail({ kind: 'leaderDown' })))
      return
    }
    const deadlineMs = this.#host.clock.nowMs() + NODE_TIMEOUT_MS
    const id = this.#expect({ node, deadlineMs, done: done as Reply }) // The question determines the type of its answer.
    this.send(node, { uid, epoch }, { kind: 'askNode', id, question })
  }

  /** Returns the function that answers a question. */
  replyTo(node: NodeId, uid: QueueUid, id: number): Reply {
    return (result, bytes) => this.send(node, { uid, epoch: NO_EPOCH }, { kind: 'reply', id, result }, bytes)
  }

  replied(from: NodeId, id: number, result: Result<unknown, QueueError>, bytes: Buffer): void {
    const question = this.#questions.get(id)
    if (question?.node !== from) return
    this.#questions.delete(id)
    question.done(result, bytes)
  }

  forget(id: number): void {
    this.#questions.delete(id)
  }

  writable(node: NodeId): void {
    const retries = this.#blocked.get(node)
    this.#blocked.delete(node)
    for (const retry of retries ?? []) retry()
  }

  closed(node: NodeId): void {
    this.#failWhere((question) => question.node === node, { kind: 'leaderDown' })
    this.writable(node)
  }

  tick(nowMs: number): void {
    this.#failWhere((question) => question.deadlineMs <= nowMs, { kind: 'timeout' })
  }

  #expect(question: OpenQuestion): number {
    // A peer may still answer a question of this node's previous incarnation, so ids start at a different number.
    this.#lastId = (this.#lastId || this.#host.random.below(2 ** 30) * 2 ** 20) + 1
    this.#questions.set(this.#lastId, question)
    return this.#lastId
  }

  #failWhere(hasFailed: (question: OpenQuestion) => boolean, error: QueueError): void {
    for (const [id, question] of [...this.#questions]) {
      if (hasFailed(question) && this.#questions.delete(id)) question.done(fail(error))
    }
  }
}
