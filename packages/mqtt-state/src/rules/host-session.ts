/** The part of a `Session` that MQTT uses. */
import type { Principal, RouteCache } from '@warren/broker'
import type { ConfirmSink } from '../../publishing/confirm-tracker.ts'
import type { Publisher } from '../../publishing/publisher.ts'
import type { ChannelHost, ChannelSink } from '../../requests/channel-scope.ts'

export interface PublishingChannel {
  readonly publisher: Publisher
  readonly isBusy: boolean
  enableConfirms(sink: ConfirmSink, done: () => void): void
}

export interface HostSession extends ChannelHost {
  principal: Principal
  routes: RouteCache
  admitChannel(done: (create: (number: number, sink: ChannelSink) => PublishingChannel) => void): void
  holdInput(start: (resume: () => void) => void): void
}
