export { Unacked } from './consuming/unacked.ts'
export { unackedByQueue } from './consuming/unacked-by-queue.ts'
export { DeferredPublisher, type DeferredPublisherOptions } from './events/deferred-publisher.ts'
export { Firehose } from './events/firehose.ts'
export { eventsOf } from './events/metadata-events.ts'
export type { Traced } from './events/trace.ts'
export { type AlarmKind, Alarms } from './node/alarms.ts'
export { type BrokerConfig, DEFAULT_BROKER_CONFIG } from './node/broker-config.ts'
export { copyContent } from './node/copy-content.ts'
export { DeliveryCounts } from './node/delivery-counts.ts'
export { ExchangeCounts } from './node/exchange-counts.ts'
export { randomName } from './node/random-name.ts'
export { whenAll } from './node/when-all.ts'
export { ExchangeTally } from './publishing/exchange-tally.ts'
export {
  findSenderSelected,
  HEADERS_MALFORMED,
  SENDER_SELECTED_NONE,
  SENDER_SELECTED_SOME,
} from './publishing/header-names.ts'
export { Liveness } from './transport/liveness.ts'
export { Outbox } from './transport/outbox.ts'
export { OutboxPool } from './transport/outbox-pool.ts'
export { Reading } from './transport/reading.ts'
export type { Transport } from './transport/transport.ts'
