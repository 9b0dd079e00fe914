/**
 * Direct reply-to (RabbitMQ): a client consumes from a pseudo-queue on the channel that it publishes requests on, the server
 * puts a name for that channel into `reply_to`, and what is published to that name goes straight to the channel: no queue,
 * nothing stored. The name contains the node's id and a secret random part.
 */

import { REPLY_NAME_PREFIX } from '@warren/broker'
import type { MetadataAccess } from '@warren/cluster'
import type { Log, NodeId, Secrets } from '@warren/kernel'
import { copyContent, STABLE_CONTENT_BYTES_MIN } from './copy-content.ts'
import { randomName } from './random-name.ts'

/** Replies to another node go over the control lane, where a large one would hold up heartbeats. */
const REMOTE_BYTES_MAX = 1_048_576
const DELIVER_REQUEST = 'directReply'
const EXISTS_REQUEST = 'directReplyExists'
const NO_BYTES = Buffer.alloc(0)

/** Receives a reply for the requesting channel. See `STABLE_CONTENT_BYTES_MIN` for how long `source` is valid. */
type ReplySink = (source: Buffer, contentStart: number, contentEnd: number) => void

export class DirectReplies {
  readonly #nodeId: NodeId
  readonly #metadata: MetadataAccess
  readonly #secrets: Secrets
  readonly #log: Log
  readonly #sinks = new Map<string, ReplySink>()

  constructor(options: {
    readonly nodeId: NodeId
    readonly metadata: MetadataAccess
    readonly secrets: Secrets
    readonly log: Log
  }) {
    this.#nodeId = options.nodeId
    this.#metadata = options.metadata
    this.#secrets = options.secrets
    this.#log = options.log
    this.#metadata.handle(DELIVER_REQUEST, (_from, payload, answer) => {
      const contentStart = 1 + (payload[0] ?? 0)
      const name = Buffer.from(payload.subarray(1, contentStart)).toString()
      const content = copyContent(Buffer.from(payload), contentStart, payload.length)
      this.#sinks.get(name)?.(content, 0, content.length)
      answer({ ok: true, value: NO_BYTES })
    })
    this.#metadata.handle(EXISTS_REQUEST, (_from, payload, answer) => {
      const isThere = this.#sinks.has(Buffer.from(payload).toString())
      answer(isThere ? { ok: true, value: NO_BYTES } : { ok: false, error: 'gone' })
    })
  }

  /** Makes a name under which `sink` is reached from every node. */
  open(sink: ReplySink): string {
    const node = Buffer.from(this.#nodeId).toString('base64url')
    const name = randomName(`${REPLY_NAME_PREFIX}${node}.`, this.#secrets)
    this.#sinks.set(name, sink)
    return name
  }

  close(name: string): void {
    this.#sinks.delete(name)
  }

  /** Takes a reply to the channel of that name; it is dropped when there is none. */
  deliver(name: string, source: Buffer, contentStart: number, contentEnd: number): void {
    const sink = this.#sinks.get(name)
    if (sink !== undefined) {
      if (contentEnd - contentStart < STABLE_CONTENT_BYTES_MIN) sink(source, contentStart, contentEnd)
      else sink(copyContent(source, contentStart, contentEnd), 0, contentEnd - contentStart)
      return
    }
    const node = nodeOf(name)
    if (node === undefined || node === this.#nodeId) return
    if (contentEnd - contentStart > REMOTE_BYTES_MAX) {
      this.#log.warn('direct reply dropped', { reason: 'too large for another node', bytes: contentEnd - contentStart })
      return
    }
    const payload = Buffer.concat([
      Buffer.from([name.length]), // Sixty octets and the node's id, all ASCII.
      Buffer.from(name),
      source.subarray(contentStart, contentEnd),
    ])
    this.#metadata.request(node, DELIVER_REQUEST, payload, () => {}) // At most once: nobody is told of a lost reply.
  }

  /** Whether the requester with that name is still connected. */
  ask(name: string, done: (isThere: boolean) => void): void {
    const node = nodeOf(name)
    if (this.#sinks.has(name) || node === undefined || node === this.#nodeId) done(this.#sinks.has(name))
    else this.#metadata.request(node, EXISTS_REQUEST, Buffer.from(name), (response) => done(response.ok))
  }
}

function nodeOf(name: string): NodeId | undefined {
  const [node, secret] = name.slice(REPLY_NAME_PREFIX.length).split('.')
  if (node === undefined || secret === undefined) return undefined
  return Buffer.from(node, 'base64url').toString() as NodeId // One that is no member is not reached.
}
