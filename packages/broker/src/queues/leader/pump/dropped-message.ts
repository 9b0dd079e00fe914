/** A message that its queue drops. It is located only if the history of refusals keeps it, which most of a flood is not. */
import type { Position, RefusedMessage } from '@warren/kernel'
import type { MessageLog } from '@warren/storage'

export class DroppedMessage implements RefusedMessage {
  #position = 0 as Position
  readonly #messageLog: MessageLog

  constructor(messageLog: MessageLog) {
    this.#messageLog = messageLog
  }

  /** The queue must not have released the message yet. */
  at(position: Position): this {
    this.#position = position
    return this
  }

  /** A paged-out message is not read back, because a backlog that expires would then be read as a whole. */
  load(): boolean {
    const messageLog = this.#messageLog
    if (messageLog.damage.has(this.#position) || !messageLog.isInMemory(this.#position)) return false
    messageLog.locate(this.#position)
    return true
  }

  get source(): Buffer {
    return this.#messageLog.located.buffer
  }

  get contentStart(): number {
    return this.#messageLog.located.contentStart
  }
}
