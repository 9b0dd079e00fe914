/** The part of a `Session` that MQTT uses. */

import type { Principal } from '@warren/auth'
import type { RouteCache } from '@warren/broker'
import type { ChannelHost, ChannelSink, ConfirmSink, Publisher } from '@warren/session'

export interface PublishingChannel {
  readonly publisher: Publisher
  readonly isBusy: boolean
  enableConfirms(sink: ConfirmSink, done: () => void): void
}

export interface HostSession extends ChannelHost {
  principal: Principal
  routes: RouteCache
  readonly isExemptFromAlarms: boolean
  admitChannel(done: (create: (number: number, sink: ChannelSink) => PublishingChannel) => void): void
  holdInput(start: (resume: () => void) => void): void
}
