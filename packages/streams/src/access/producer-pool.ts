/** The state that a node's producers share: their memory, and the messages that they hold once for several streams. */
import { ContentToMessage } from '@warren/amqp10-codec'
import { ChunkBuilder, FILTER_VALUE_BYTES_MAX, readU32 } from '@warren/codec'
import type { MessageRef } from '@warren/kernel'
import type { Account, Lease } from '@warren/resources'
import { ChunkBuffers } from '@warren/storage'
import type { StreamNode } from '../replica/stream-node.ts'
import { type CopiedMessage, CopyWindow } from './copy-window.ts'

/** Publishers wait while all streams together have more unanswered bytes. It covers a slow sync at full speed. */
const NODE_WINDOW_BYTES = 67_108_864
/** The unanswered bytes count as input. They get only a part of its share, so that a stalled stream stops nobody else. */
const INPUT_SHARE_MAX = 0.5
/** A converted message is seldom larger than its content by more than this. */
const CONVERSION_SLACK_BYTES = 1_024

const FILTER_HEADER = Buffer.from('x-stream-filter-value')
/** The leader gives the entries their location and checksum. */
const UNASSIGNED = { epoch: 0, firstIndex: 0, firstOffset: 0, timeMs: 0 }
const NO_CHECKSUM = (): number => 0

/** One converted message, which is the chunk of a batch for each of its streams. */
export interface SharedMessage extends CopiedMessage {
  readonly lease: Lease
  users: number
}

export class ProducerPool {
  /** The memory of the sealed batches and of the shared messages. */
  unansweredBytes = 0
  /** The size of the messages that were converted into batches that are still open. */
  openBytes = 0
  readonly buffers = new ChunkBuffers()
  readonly copies: CopyWindow
  readonly #account: Account
  readonly #converter = new ContentToMessage()
  readonly #builder = new ChunkBuilder()
  #last: { readonly message: MessageRef; readonly serial: number; readonly shared: SharedMessage } | undefined =
    undefined

  constructor(node: Pick<StreamNode, 'account' | 'clock' | 'network'>) {
    this.#account = node.account
    this.copies = new CopyWindow(node, () => this.#windowBytes)
  }

  /** Hot. */
  get isFull(): boolean {
    return this.unansweredBytes + this.openBytes > this.#windowBytes
  }

  get #windowBytes(): number {
    const { shares, budgetScale } = this.#account.node
    return Math.min(NODE_WINDOW_BYTES * budgetScale, shares.input.limitBytes * INPUT_SHARE_MAX)
  }

  /** Hot. Adds the message to the builder, as an entry with its filter value. */
  convert({ source, contentStart, contentEnd }: MessageRef, builder: ChunkBuilder): void {
    this.#converter.convert(source, contentStart, contentEnd, builder.beginMessage())
    builder.endMessage()
    const value = this.#converter.textHeader(source, FILTER_HEADER)
    if (value >= 0 && readU32(source, value) <= FILTER_VALUE_BYTES_MAX) {
      builder.setFilter(source, value + 4, value + 4 + readU32(source, value))
    }
  }

  /** Converts the message, unless the previous call has done so. `account` pays for it until the last `unshare`. */
  share(message: MessageRef, account: Account): SharedMessage {
    if (this.#last?.message !== message || this.#last.serial !== message.serial) {
      this.#builder.expect(message.contentEnd - message.contentStart + CONVERSION_SLACK_BYTES)
      this.convert(message, this.#builder)
      const shared = { chunk: sealUnassigned(this.#builder), lease: account.lease('input'), users: 0, sentCopies: 0 }
      shared.lease.resize(shared.chunk.length)
      this.unansweredBytes += shared.chunk.length
      this.#last = { message, serial: message.serial, shared }
    }
    this.#last.shared.users += 1
    return this.#last.shared
  }

  unshare(shared: SharedMessage): void {
    shared.users -= 1
    if (shared.users > 0) return
    shared.lease.release()
    this.unansweredBytes -= shared.chunk.length
    if (this.#last?.shared === shared) this.#last = undefined
  }

  tick(): void {
    this.buffers.shrink()
  }
}

/** Returns the builder's content as the chunk of a batch. */
export function sealUnassigned(builder: ChunkBuilder): Buffer {
  return builder.seal(UNASSIGNED, NO_CHECKSUM)
}
