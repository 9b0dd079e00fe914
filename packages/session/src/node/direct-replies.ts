/**
 * RabbitMQ's direct reply-to. A client consumes from a pseudo-queue on the channel on which it publishes requests, and
 * the broker puts an address for that channel into `reply_to`. Replies to that address are delivered straight to the
 * channel and never stored. The address contains the node's id and a secret random part.
 */

import { REPLY_NAME_PREFIX } from '@warren/broker'
import { answerPeers, askPeer, BYTES_PAYLOAD, type MetadataAccess, NO_PAYLOAD, type RequestType } from '@warren/cluster'
import {
  type Brand,
  fail,
  type MessageRef,
  type NodeId,
  ok,
  type RefusalEvent,
  type Refusals,
  type Secrets,
} from '@warren/kernel'
import type { FlowGate } from '@warren/resources'
import { copyContent, STABLE_CONTENT_BYTES_MIN } from './copy-content.ts'
import { randomName } from './random-name.ts'
import { LargeReplies } from './replies/large-replies.ts'

/** Replies to another node use the control lane, where a larger one would delay heartbeats unless it is split. */
const REMOTE_BYTES_MAX = 1_048_576
const TIMEOUT_MS = 5_000
/** The question is the length of the address, the address and the content. */
const DELIVER: RequestType<Buffer, undefined> = {
  name: 'directReply',
  question: BYTES_PAYLOAD,
  answer: NO_PAYLOAD,
  timeoutMs: TIMEOUT_MS,
}
/** The question is the address. It is refused if the requester is gone. */
const EXISTS: RequestType<Buffer, undefined> = { ...DELIVER, name: 'directReplyExists' }

/** A client's message that has passed the checks of a publish (`special-message.ts`). */
export type CheckedMessage = Brand<MessageRef, 'CheckedMessage'>

/** Receives a reply for the requesting channel. See `STABLE_CONTENT_BYTES_MIN` for how long `source` is valid. */
export type ReplySink = (source: Buffer, contentStart: number, contentEnd: number) => void

const REQUESTER_GONE: RefusalEvent = {
  cause: 'unroutable',
  outcome: 'drop',
  detail: 'the requester of a direct reply has gone',
}

const NODE_UNREACHABLE: RefusalEvent = { cause: 'leaderUnreachable', outcome: 'drop', detail: 'a direct reply' }

export class DirectReplies {
  readonly #nodeId: NodeId
  readonly #metadata: MetadataAccess
  readonly #secrets: Secrets
  readonly #refusals: Refusals
  readonly #sinks = new Map<string, ReplySink>()
  readonly #large: LargeReplies

  constructor(options: {
    readonly nodeId: NodeId
    readonly metadata: MetadataAccess
    readonly secrets: Secrets
    readonly refusals: Refusals
  }) {
    this.#nodeId = options.nodeId
    this.#metadata = options.metadata
    this.#secrets = options.secrets
    this.#refusals = options.refusals
    this.#large = new LargeReplies({
      metadata: options.metadata,
      sinkOf: (name) => this.#sinks.get(name),
      dropped: (isRefused) => this.#refusals.record(isRefused ? REQUESTER_GONE : NODE_UNREACHABLE),
    })
    answerPeers(this.#metadata, DELIVER, (payload, answer) => {
      const contentStart = 1 + (payload[0] ?? 0)
      const name = payload.toString('utf8', 1, contentStart)
      const content = copyContent(payload, contentStart, payload.length)
      const sink = this.#sinks.get(name)
      if (sink === undefined) this.#refusals.record(REQUESTER_GONE)
      else sink(content, 0, content.length)
      answer(ok(undefined))
    })
    answerPeers(this.#metadata, EXISTS, (name, answer) =>
      answer(this.#sinks.has(name.toString()) ? ok(undefined) : fail('gone')),
    )
  }

  /** Creates an address under which every node can reach `sink`. */
  open(sink: ReplySink): string {
    const node = Buffer.from(this.#nodeId).toString('base64url')
    const name = randomName(`${REPLY_NAME_PREFIX}${node}.`, this.#secrets)
    this.#sinks.set(name, sink)
    return name
  }

  close(name: string): void {
    this.#sinks.delete(name)
    this.#large.forget(name)
  }

  /** Whether a member of the cluster may have created the name. As in RabbitMQ, any other name is unroutable. */
  isAddress(name: string): boolean {
    if (this.#sinks.has(name)) return true
    const node = nodeOf(name)
    return node !== undefined && this.#metadata.current.member(node) !== undefined
  }

  /** Delivers a reply to the channel of each address, or drops it if there is none. Returns the gates of REPLY-3. */
  deliver(names: readonly string[], message: CheckedMessage): FlowGate[] {
    let copy: Buffer | undefined
    const sharedCopy = (): Buffer => {
      copy ??= copyContent(message.source, message.contentStart, message.contentEnd) // All addresses share one copy.
      return copy
    }

    const gates: FlowGate[] = []
    for (const name of names) {
      const gate = this.#deliverTo(name, message, sharedCopy)
      if (gate !== undefined) gates.push(gate)
    }
    return gates
  }

  #deliverTo(name: string, message: CheckedMessage, sharedCopy: () => Buffer): FlowGate | undefined {
    const { source, contentStart, contentEnd } = message
    const sink = this.#sinks.get(name)
    if (sink !== undefined) {
      if (contentEnd - contentStart < STABLE_CONTENT_BYTES_MIN) sink(source, contentStart, contentEnd)
      else sink(sharedCopy(), 0, contentEnd - contentStart)
      return undefined
    }
    const node = nodeOf(name)
    if (node === undefined || node === this.#nodeId) {
      this.#refusals.record(REQUESTER_GONE)
      return undefined
    }

    const isLarge = contentEnd - contentStart > REMOTE_BYTES_MAX
    if (isLarge || this.#large.hasWaiting(node, name)) return this.#large.send(node, name, sharedCopy())

    const payload = Buffer.concat([
      Buffer.from([name.length]), // A valid address is ASCII and shorter than 256 bytes.
      Buffer.from(name),
      source.subarray(contentStart, contentEnd),
    ])
    // A reply is sent at most once.
    askPeer(this.#metadata, node, DELIVER, payload, (response) => {
      if (!response.ok) this.#refusals.record(NODE_UNREACHABLE)
    })
    return undefined
  }

  /** Whether the requester with that name is still connected. */
  ask(name: string, done: (exists: boolean) => void): void {
    const node = nodeOf(name)
    if (this.#sinks.has(name) || node === undefined || node === this.#nodeId) done(this.#sinks.has(name))
    else askPeer(this.#metadata, node, EXISTS, Buffer.from(name), (response) => done(response.ok))
  }
}

function nodeOf(name: string): NodeId | undefined {
  const [node, secret] = name.slice(REPLY_NAME_PREFIX.length).split('.')
  if (node === undefined || secret === undefined) return undefined
  return Buffer.from(node, 'base64url').toString() as NodeId // A request to an unknown node fails.
}
