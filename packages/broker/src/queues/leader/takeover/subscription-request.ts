/** Asks the node of a suspended consumer whether the consumer's client is still subscribed (SUSPENDED-4). */
import { askPeer, jsonObject, jsonPayload, type MetadataAccess, type RequestType } from '@warren/cluster'
import type { Clock, NodeId, Timers } from '@warren/kernel'
import type { ConsumerIdentity } from '../../../queue-operations.ts'

/** Just after a stall, the control lane to the node may still be connecting. */
const RETRY_MS = 100

export const SUBSCRIPTION_REQUEST: RequestType<ConsumerIdentity, boolean> = {
  name: 'consumers.subscribed',
  question: jsonObject(({ connectionId, channelName, consumerTag }) =>
    [connectionId, channelName, consumerTag].every((field) => typeof field === 'string'),
  ),
  answer: jsonPayload((answer) => typeof answer === 'boolean'),
  timeoutMs: 1_000,
}

export interface SubscriptionDependencies {
  readonly metadata: Pick<MetadataAccess, 'current' | 'request'>
  readonly clock: Clock
  readonly timers: Timers
}

/** Without an answer by `untilMs`, the client counts as subscribed. */
export function askIfSubscribed(
  { metadata, clock, timers }: SubscriptionDependencies,
  node: NodeId,
  consumer: ConsumerIdentity,
  untilMs: number,
  done: (isSubscribed: boolean) => void,
): void {
  const ask = (): void => {
    if (clock.nowMs() >= untilMs || metadata.current.member(node)?.running !== true) {
      done(true)
      return
    }
    askPeer(metadata, node, SUBSCRIPTION_REQUEST, consumer, (answer) => {
      if (answer.ok) done(answer.value)
      else if (answer.error.kind === 'refused') done(true)
      else timers.after(RETRY_MS, ask)
    })
  }
  ask()
}
