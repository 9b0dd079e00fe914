/** Writes frames into a connection's outbox. The WebSocket transport expects `content-length` as the last header. */
import type { Outbox } from '@warren/session'
import { headerLine, type StompError, type Version } from './frame.ts'

/** As in RabbitMQ, a line feed follows the NUL. */
export const FRAME_END = '\0\n'
/** A UTF-16 code unit takes at most three bytes of UTF-8. */
const BYTES_PER_UNIT_MAX = 3

export class StompFrameWriter {
  version: Version = '1.0'
  readonly outbox: Outbox

  constructor(outbox: Outbox) {
    this.outbox = outbox
  }

  heartbeat(): void {
    this.text('\n', 0)
  }

  receipt(id: string): void {
    this.text(`RECEIPT\n${headerLine('receipt-id', id, this.version)}\n${FRAME_END}`, 0)
  }

  /** `headers` are further lines of the head. */
  error({ summary, message }: StompError, receiptId: string | undefined, headers = ''): void {
    const body = `${message.replaceAll('\0', '\uFFFD')}\n`
    const lines = [
      headerLine('message', summary, this.version),
      headerLine('receipt-id', receiptId, this.version),
      `${headers}content-type:text/plain\nversion:1.0,1.1,1.2\ncontent-length:${Buffer.byteLength(body)}\n`,
    ]
    this.text(`ERROR\n${lines.join('')}\n${body}${FRAME_END}`, 0)
  }

  /** Hot path. Also reserves `followingBytes` after the text. */
  text(text: string, followingBytes: number): void {
    const { outbox } = this
    outbox.reserve(text.length * BYTES_PER_UNIT_MAX + followingBytes)
    outbox.advance(outbox.buffer.write(text, outbox.offset))
  }
}
