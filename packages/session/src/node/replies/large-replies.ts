/**
 * Carries the direct replies that are too large for one request between two nodes. They share the control lane with the
 * heartbeats, so each node gets one piece at a time.
 *
 * REPLY-1 The replies for one address arrive in order: a small one waits behind a large one.
 * REPLY-2 A reply is sent at most once. If a piece fails, the rest of that reply is dropped.
 * REPLY-3 The publishers of waiting replies wait at a gate, and the receiver holds one reply for each sending node.
 * REPLY-4 The sender holds one copy of a reply, however many addresses its `CC` and `BCC` headers name.
 */

import { answerPeers, askPeer, BYTES_PAYLOAD, type MetadataAccess, NO_PAYLOAD, type RequestType } from '@warren/cluster'
import { readU32, writeU32 } from '@warren/codec'
import { Fifo, fail, type NodeId, ok } from '@warren/kernel'
import { FlowGate } from '@warren/resources'

const PIECE_BYTES = 524_288
/** The size of the whole content, the offset of the piece, and the length of the address. */
const HEADER_BYTES = 9
/** The largest body, and its properties. */
const CONTENT_BYTES_MAX = 553_648_128
/** The question is the header, the address and the piece. It is refused if the requester is gone. */
const PIECE: RequestType<Buffer, undefined> = {
  name: 'directReplyPiece',
  question: BYTES_PAYLOAD,
  answer: NO_PAYLOAD,
  timeoutMs: 5_000,
}

interface Reply {
  readonly name: string
  readonly content: Buffer
  /** The bytes that have been sent or received. */
  doneBytes: number
}

/** The replies that wait for one node. */
interface Backlog {
  readonly replies: Fifo<Reply>
  /** The number of the replies for each address. */
  readonly counts: Map<string, number>
  /** Shut until no reply waits. */
  readonly gate: FlowGate
}

interface LargeRepliesOptions {
  readonly metadata: MetadataAccess
  /** The requester with that address on this node, if it is still connected. */
  readonly sinkOf: (name: string) => ((source: Buffer, start: number, end: number) => void) | undefined
  /** REPLY-2. `isRefused`: the other node has answered that the requester is gone. */
  readonly dropped: (isRefused: boolean) => void
}

export class LargeReplies {
  readonly #options: LargeRepliesOptions
  readonly #backlogs = new Map<NodeId, Backlog>()
  /** The incomplete reply from each node. */
  readonly #incoming = new Map<NodeId, Reply>()

  constructor(options: LargeRepliesOptions) {
    this.#options = options
    answerPeers(options.metadata, PIECE, (piece, answer, from) =>
      answer(this.#receive(from, piece) ? ok(undefined) : fail('gone')),
    )
  }

  /** Whether earlier replies for the address are waiting. A small one must not overtake them. */
  hasWaiting(node: NodeId, name: string): boolean {
    return this.#backlogs.get(node)?.counts.has(name) === true
  }

  /** `content` must not change afterwards. Returns the gate at which the publisher must wait, if the reply is not sent yet. */
  send(node: NodeId, name: string, content: Buffer): FlowGate | undefined {
    const backlog = this.#backlogs.get(node) ?? { replies: new Fifo<Reply>(), counts: new Map(), gate: new FlowGate() }
    this.#backlogs.set(node, backlog)
    backlog.replies.push({ name, content, doneBytes: 0 })
    backlog.counts.set(name, (backlog.counts.get(name) ?? 0) + 1)
    backlog.gate.shut()

    if (backlog.replies.size === 1) this.#sendNext(node, backlog)
    return backlog.gate.isShut ? backlog.gate : undefined
  }

  /** The requester has gone, so its incomplete replies are released even if their senders have failed. */
  forget(name: string): void {
    for (const [node, reply] of this.#incoming) if (reply.name === name) this.#incoming.delete(node)
  }

  #sendNext(node: NodeId, backlog: Backlog): void {
    const reply = backlog.replies.peek()
    if (reply === undefined) {
      this.#end(node, backlog)
      return
    }

    askPeer(this.#options.metadata, node, PIECE, takePiece(reply), (response) => {
      if (!response.ok && response.error.kind !== 'refused') {
        // The node is unreachable, so its publishers must not wait for one timeout after another.
        for (let left = backlog.replies.size; left > 0; left -= 1) this.#options.dropped(false)
        this.#end(node, backlog)
        return
      }

      if (!response.ok) this.#options.dropped(true)
      if (!response.ok || reply.doneBytes === reply.content.length) removeOldest(backlog, reply)
      this.#sendNext(node, backlog)
    })
  }

  #end(node: NodeId, { gate }: Backlog): void {
    this.#backlogs.delete(node)
    gate.open()
  }

  /** Returns false if the piece has no requester, or does not continue the node's incomplete reply. */
  #receive(from: NodeId, piece: Buffer): boolean {
    const earlier = this.#incoming.get(from)
    this.#incoming.delete(from)
    if (piece.length < HEADER_BYTES) return false

    const [bytes, offset] = [readU32(piece, 0), readU32(piece, 4)]
    const start = HEADER_BYTES + (piece[8] ?? 0)
    const name = piece.toString('latin1', HEADER_BYTES, start)
    const sink = this.#options.sinkOf(name)
    const isValid = start <= piece.length && offset + piece.length - start <= bytes && bytes <= CONTENT_BYTES_MAX
    if (sink === undefined || !isValid) return false

    const reply = offset === 0 ? { name, content: Buffer.allocUnsafeSlow(bytes), doneBytes: 0 } : earlier
    if (reply?.name !== name || reply.doneBytes !== offset || reply.content.length !== bytes) return false

    reply.doneBytes += piece.copy(reply.content, offset, start)
    if (reply.doneBytes < bytes) this.#incoming.set(from, reply)
    else sink(reply.content, 0, bytes)
    return true
  }
}

/** Encodes the reply's next piece, and counts it as sent. */
function takePiece(reply: Reply): Buffer {
  const { name, content, doneBytes } = reply
  const end = Math.min(doneBytes + PIECE_BYTES, content.length)
  const piece = Buffer.allocUnsafe(HEADER_BYTES + name.length + end - doneBytes)
  writeU32(piece, 0, content.length)
  writeU32(piece, 4, doneBytes)
  piece[8] = name.length // A routing key is shorter than 256 bytes.
  piece.write(name, HEADER_BYTES, 'latin1')
  content.copy(piece, HEADER_BYTES + name.length, doneBytes, end)
  reply.doneBytes = end
  return piece
}

function removeOldest({ replies, counts }: Backlog, { name }: Reply): void {
  replies.shift()
  const count = (counts.get(name) ?? 1) - 1
  if (count === 0) counts.delete(name)
  else counts.set(name, count)
}
