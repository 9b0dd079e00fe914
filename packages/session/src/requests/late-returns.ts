/** Returns one channel's mandatory messages whose wait for an unreachable node has failed (WAITING-4). */
import { isNoneUp, type QueueHandle } from '@warren/broker'
import type { MessageRef } from '@warren/kernel'
import type { ChannelScope } from './channel-scope.ts'

export class LateReturns {
  readonly #scope: ChannelScope
  readonly #counts: { returned: number }
  /** The waiting messages refer only to this object, so that they keep no closed channel in memory. */
  #channel: NonNullable<MessageRef['pendingReturn']>['channel'] | undefined = undefined

  constructor(scope: ChannelScope, counts: { returned: number }) {
    this.#scope = scope
    this.#counts = counts
  }

  /** Whether the message can neither reach one of the targets now, nor wait for one. */
  reachesNone(targets: readonly QueueHandle[], message: MessageRef): boolean {
    return isNoneUp(targets) && !this.#scope.broker.dispatcher.wouldWait(targets, message)
  }

  /** For a mandatory message without a confirm. Undefined if one of the targets gets it at once. */
  pendingFor(targets: readonly QueueHandle[]): MessageRef['pendingReturn'] {
    if (!this.#scope.broker.dispatcher.reachesNoneNow(targets)) return undefined
    this.#channel ??= { returned: (message) => this.#return(message) }
    return { queueCount: 0, channel: this.#channel }
  }

  close(): void {
    if (this.#channel !== undefined) this.#channel.returned = undefined
  }

  #return({ source, contentStart, contentEnd }: MessageRef): void {
    this.#counts.returned += 1
    this.#scope.sink.returned(0, source, contentStart, contentEnd)
  }
}
