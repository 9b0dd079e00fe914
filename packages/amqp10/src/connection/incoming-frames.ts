/**
 * Decides when a session processes each frame that it receives. Frames are postponed while the channel is busy, so each
 * link sees its requests in order. During an alarm, publishes are withheld, with the frames that must follow them.
 */
import type { Lease } from '@warren/session'
import type { TaskQueue } from '../deliveries/task-queue.ts'
import { ABSENT, type Flow } from '../frames/delivery-frames.ts'
import { Code, readFields, required } from '../frames/performatives.ts'
import type { Link } from '../links/link.ts'
import type { ConnectionContext } from '../links/link-host.ts'
import { FRAME_OVERHEAD_BYTES, WithheldFrames } from './withheld-frames.ts'

/** More than the socket buffers hold of what a client had sent before its window closed. */
const WITHHELD_BYTES_MAX = 16_777_216

interface FrameProcessor {
  process(buffer: Buffer, start: number, end: number, wasWithheld: boolean): void
  /** Returns undefined if the handle is not attached, or the session is no longer running. */
  findLink(handle: number): Link | undefined
  /** Applies only the session's part of a flow. */
  applyWindow(flow: Flow): void
}

export class IncomingFrames {
  readonly #connection: ConnectionContext
  readonly #tasks: TaskQueue
  readonly #processor: FrameProcessor
  readonly #withheld: WithheldFrames
  /** Called when no frame is withheld any more. */
  readonly #processed: (() => void)[] = []
  /** Pays for the postponed frames. */
  readonly #backlog: Lease
  #isTerminated = false

  constructor(connection: ConnectionContext, tasks: TaskQueue, processor: FrameProcessor) {
    this.#connection = connection
    this.#tasks = tasks
    this.#processor = processor
    this.#backlog = connection.session.lease('input')
    this.#withheld = new WithheldFrames(connection.session.account)
  }

  get hasWithheldFrames(): boolean {
    return !this.#withheld.isEmpty
  }

  /** Calls `done` when all frames that the session has received are processed, which an alarm delays. */
  whenProcessed(done: () => void): void {
    const afterWithheld = (): void => {
      if (this.#withheld.isEmpty) done()
      else this.#processed.push(done)
    }
    if (this.#tasks.isIdle) afterWithheld()
    else this.#tasks.add(afterWithheld)
  }

  /** Hot. The range is the frame's body. */
  receive(buffer: Buffer, start: number, end: number): void {
    if (!this.#tasks.isIdle) {
      this.#postpone(Buffer.from(buffer.subarray(start, end)))
      return
    }
    this.#tasks.enter()
    try {
      this.#dispatch(buffer, start, end)
    } finally {
      this.#tasks.leave()
    }
  }

  alarmChanged(): void {
    if (!this.#withheld.isEmpty) this.#tasks.add(() => this.#dispatchWithheld())
  }

  /** Discards the postponed and withheld frames. */
  terminate(): void {
    this.#withheld.clear()
    this.#backlog.release()
    this.#connection.client.reading.backlogChanged(this, 0)
    this.#isTerminated = true
  }

  /** Hot. */
  get #hasAlarm(): boolean {
    return this.#connection.session.alarmReason !== undefined
  }

  #postpone(frame: Buffer): void {
    const { reading } = this.#connection.client
    const bytes = frame.length + FRAME_OVERHEAD_BYTES
    this.#backlog.grow(bytes)
    reading.backlogChanged(this, this.#backlog.bytes)
    this.#tasks.add(() => {
      if (this.#isTerminated) return
      this.#backlog.shrink(bytes)
      reading.backlogChanged(this, this.#backlog.bytes)
      this.#dispatch(frame, 0, frame.length)
    })
  }

  /** Hot. */
  #dispatch(buffer: Buffer, start: number, end: number): void {
    const { session } = this.#connection
    if (!this.#hasAlarm && this.#withheld.isEmpty) {
      this.#processor.process(buffer, start, end, false)
      return
    }
    const code = this.#connection.workspace.reader.reset(buffer, start, end).descriptor()
    const handle = this.#handleOf(code)
    const link = this.#processor.findLink(handle)
    const isPublish = code === Code.transfer && link?.isPublishing === true
    if (!isPublish && !this.#withheld.mustFollow(code, handle, link?.isRequesting === true)) {
      this.#processor.process(buffer, start, end, false)
      return
    }
    // Only the first frame of a delivery has to name its transaction.
    const isTransactional =
      code === Code.transfer &&
      link?.isRequesting !== true &&
      (this.#connection.workspace.transfer.state.transactionId !== ABSENT || link?.endpoint?.isInTransaction === true)
    this.#withheld.add(code, handle, buffer.subarray(start, end), isTransactional)
    if (session.account.bytesOf('input') > WITHHELD_BYTES_MAX || session.account.isFull('input'))
      session.holdsPublishes()
    // Later flows may overtake this one, so its window applies now and only its link's credit waits.
    if (code === Code.flow) this.#processor.applyWindow(this.#connection.workspace.flow)
  }

  /** The link that the attach, detach, flow or transfer at the reader's position names. Other frames are left unread. */
  #handleOf(code: number): number {
    const { reader, flow, transfer } = this.#connection.workspace
    if (code === Code.transfer) return transfer.read(reader).handle
    if (code === Code.flow) return flow.read(reader).handle
    if (code !== Code.attach && code !== Code.detach) return ABSENT
    return required(readFields(reader).number(code === Code.attach ? 1 : 0), 'handle')
  }

  #dispatchWithheld(): void {
    if (this.#hasAlarm) return
    const frame = this.#withheld.take()
    if (frame === undefined) {
      for (const done of this.#processed.splice(0)) done()
      return
    }
    this.#tasks.add(() => this.#dispatchWithheld())
    this.#processor.process(frame, 0, frame.length, true)
  }
}
