export { CONVERT_STRINGS_PREFIX, PUBLISHER_HEADER } from '@warren/amqp10-codec'
export type { BrowsedPage, GotMessage, OffsetSpec, SettleOutcome } from '@warren/broker'
export { DeferredParts } from '@warren/broker'
export {
  JMS_GROUP_HEADER,
  NO_LOCAL_ARGUMENT,
  PREFERRED_ARGUMENT,
  SCHEDULE_QUEUE,
  SELECTOR_ARGUMENT,
} from '@warren/model'
export type { Account, CacheHolder, Lease } from '@warren/resources'
export { BodyCopies } from '@warren/resources'
export { Broker, type Protocol, type ProtocolConnection } from './broker.ts'
export type { BrokerExtension, BrokerOptions } from './broker-assembly.ts'
export type { ClientConnection } from './client-connection.ts'
export { ConnectionDriver, type DrivenSink, type InputEnd } from './connection-driver.ts'
export type { ConnectionSink, ProtocolFacts } from './connection-sink.ts'
export type { DeliverySink } from './consuming/consumer.ts'
export type { ConsumerSpec } from './consuming/consumers.ts'
export { LINK_CREDIT_MAX } from './consuming/link-credit.ts'
export type { QueueBrowser } from './consuming/queue-browser.ts'
export { Unacked } from './consuming/unacked.ts'
export { LogExchange } from './events/log-exchange.ts'
export { type BrokerConfig, DEFAULT_BROKER_CONFIG } from './node/broker-config.ts'
export type { BrokerContext } from './node/broker-context.ts'
export type { BrokerCounters, ChannelTotals, ProtocolSums } from './node/broker-counters.ts'
export { copyContent, STABLE_CONTENT_BYTES_MIN } from './node/copy-content.ts'
export { heapBytesOf } from './node/heap-bytes.ts'
export { randomName } from './node/random-name.ts'
export type { SessionError } from './node/session-error.ts'
export { whenAll } from './node/when-all.ts'
export { type ConfirmSink, UNSENT_NACK } from './publishing/confirm-tracker.ts'
export { routeError } from './publishing/message-checks.ts'
export { interceptIncoming } from './publishing/message-interceptors.ts'
export type { Publisher } from './publishing/publisher-api.ts'
export { PLAIN_PUBLISH, type PublishMode } from './publishing/special-message.ts'
export type { Transaction } from './publishing/transaction.ts'
export { sessionErrorProblems, toAmqpError } from './requests/amqp-errors.ts'
export type { ChannelHost, ChannelSink } from './requests/channel-scope.ts'
export { causeOf } from './requests/error-causes.ts'
export { type Grant, Grants } from './requests/grants.ts'
export type { CreateChannel, Session } from './session.ts'
export type { SessionChannel } from './session-channel.ts'
export type { ChunkMemory } from './streams/chunk-source.ts'
export type { PublishedEntry, StreamEnd, StreamPublisher, StreamPublisherSink } from './streams/stream-publisher.ts'
export type { StreamRequests, StreamState } from './streams/stream-requests.ts'
export type {
  StreamSubscription,
  StreamSubscriptionSink,
  StreamSubscriptionSpec,
} from './streams/stream-subscription.ts'
export {
  type PrefixedName,
  splitPrefix,
  subscriptionQueueName,
  type TopicAmbiguity,
  topicAmbiguity,
  topicBindingKey,
  unsupportedName,
  virtualTopicBinding,
  virtualTopicOf,
} from './topology/activemq-names.ts'
export type { BindingSpec } from './topology/exchanges.ts'
export { isBoundToTopic } from './topology/formats/subscription-binding.ts'
export { placeQueue } from './topology/queue-placement.ts'
export type { DeclaredQueue } from './topology/queues.ts'
export type { InputBuffer } from './transport/input-buffer.ts'
export { MISSED_HEARTBEAT_TIMEOUTS } from './transport/liveness.ts'
export { ALREADY_HELD, type Backpressure, type Outbox, type SizeEstimate, sizeEstimateOf } from './transport/outbox.ts'
export type { CloseRecorder, SlowReader, Transport } from './transport/transport.ts'
export { type RaisedVhostAlarm, VhostPressure } from './vhost-pressure.ts'
