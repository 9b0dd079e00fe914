/** Serves ctl's commands. Each has its own stream, which carries the request, any rows, and the reply. */
import { errorMessage, freeBuffer, type Log } from '@warren/kernel'
import type { ByteStream } from '../streams/byte-stream.ts'
import { status } from '../wire/grpc-status.ts'
import type { ControlHandler, ControlReply, ControlRequest, Json } from './control-handler.ts'
import { DataChannel } from './data-channel.ts'
import { decodeFrame, type ExecuteFrame, encodeFrame } from './execute-wire.ts'

const REQUEST_MS = 5000
const COMMANDS_MAX = 64
const ROWS_PER_FRAME = 500 // About 100 KiB. A list can have 100,000 rows, which is too many to send singly.
const EXIT_SOFTWARE = 70 // sysexits EX_SOFTWARE, as RabbitMQ's tools exit on internal errors.

export class ControlService {
  readonly #handler: ControlHandler
  readonly #log: Log
  #commands = 0

  constructor(options: { readonly handler: ControlHandler; readonly log: Log }) {
    this.#handler = options.handler
    this.#log = options.log
  }

  accept(stream: ByteStream, clientName: string): void {
    if (this.#commands >= COMMANDS_MAX) {
      stream.abort(status.RESOURCE_EXHAUSTED, 'too many commands at a time')
      return
    }
    this.#commands += 1
    let isGone = false
    let isBusy = false
    const channel = new DataChannel((frame) => this.#send(stream, frame))
    const timer = setTimeout(
      () => stream.abort(status.DEADLINE_EXCEEDED, 'timed out waiting for the request'),
      REQUEST_MS,
    )
    stream.listener = {
      onEnd: () => {
        isGone = true
        channel.close()
        clearTimeout(timer)
        this.#commands -= 1
      },
      onMessage: (message) => {
        clearTimeout(timer)
        const frame = decodeFrame(message)
        if (isBusy && (frame?.kind === 'data' || frame?.kind === 'taken') && channel.take(frame)) return
        if (frame?.kind !== 'request' || isBusy) {
          stream.abort(status.INVALID_ARGUMENT, 'not a request')
          return
        }
        isBusy = true
        const rows = new RowBundle((values) => {
          if (!isGone) this.#send(stream, { kind: 'rows', values })
        })
        const emitRow = (value: Json) => rows.add(value)
        void this.#execute(frame.request, emitRow, clientName, channel).then((reply) => {
          rows.send()
          this.#send(stream, { kind: 'reply', reply })
          stream.end()
        })
      },
    }
  }

  /** Encoding fails for a result that is too large or too deeply nested for JSON. That ends the command, not the node. */
  #send(stream: ByteStream, frame: ExecuteFrame): void {
    try {
      const message = encodeFrame(frame)
      // The frames of a backup are freed once they are sent, except small ones, which share Node's buffer pool.
      const isFreed = frame.kind === 'data' && message.length === message.buffer.byteLength
      stream.send(message, isFreed ? () => freeBuffer(message.buffer) : undefined)
    } catch (error) {
      this.#log.error('control command result could not be encoded', { error })
      stream.abort(status.RESOURCE_EXHAUSTED, 'the result is too large or too deeply nested')
    }
  }

  /** Never rejects. */
  async #execute(
    request: ControlRequest,
    emitRow: (row: Json) => void,
    clientName: string,
    channel: DataChannel,
  ): Promise<ControlReply> {
    try {
      return await this.#handler.execute(request, emitRow, clientName, channel)
    } catch (error) {
      const reason = Error.isError(error) ? (error.stack ?? error.message) : String(error)
      this.#log.error('control command failed', { command: request.command, client: clientName, reason })
      return {
        kind: 'error',
        exitCode: EXIT_SOFTWARE,
        text: `Error: ${errorMessage(error)}`,
      }
    }
  }
}

/** Batches the rows of one turn into frames. */
class RowBundle {
  readonly #sendRows: (rows: readonly Json[]) => void
  #rows: Json[] = []

  constructor(sendRows: (rows: readonly Json[]) => void) {
    this.#sendRows = sendRows
  }

  add(row: Json): void {
    this.#rows.push(row)
    if (this.#rows.length >= ROWS_PER_FRAME) this.send()
    else if (this.#rows.length === 1) setImmediate(() => this.send())
  }

  send(): void {
    if (this.#rows.length === 0) return
    const rows = this.#rows
    this.#rows = []
    this.#sendRows(rows)
  }
}
