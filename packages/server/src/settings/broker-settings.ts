/** Derives the broker's configuration from the node's. */

import { type Config, loginFailoverMs, VERSION } from '@warren/config'
import { clientSocketsMax } from '@warren/platform'
import { type BrokerConfig, DEFAULT_BROKER_CONFIG } from '@warren/session'

export function brokerConfig(config: Config): BrokerConfig {
  return Object.freeze({
    ...DEFAULT_BROKER_CONFIG,
    channelMax: config.channelMax,
    frameMax: config.frameMax,
    initialFrameMax: config.initialFrameMax,
    heartbeatSeconds: config.heartbeatSeconds,
    authMechanisms: config.authMechanisms,
    handshakeTimeoutMs: config.handshakeTimeoutMs,
    loginFailoverMs: loginFailoverMs(config),
    messageBytesMax: config.messageBytesMax,
    loopbackUsers: config.loopbackUsers,
    privateAddressUsers: config.privateAddressUsers,
    queueMasterLocator: config.queueMasterLocator,
    defaultQueueType: config.defaultQueueType,
    consumerTimeoutMs: config.consumerTimeoutMs,
    cancelsTimedOutConsumers: config.consumerTimeoutResponse === 'notify_consumer',
    dormantAfterMs: config.dormantAfterMs ?? Number.POSITIVE_INFINITY,
    unroutableBytesMax: config.unroutableBytesMax,
    mirrorSyncBytesPerSecond: config.mirrorSyncBytesPerSecond || undefined,
    annotatesEvents: config.eventProtocol === 'amqp_1_0',
    standbySyncBytesPerSecond: config.standbySyncBytesPerSecond,
    ...reportedAs(config.reportedVersion),
    ownVersion: VERSION,
    platform: `Node.js ${process.version}`,
    defaultConsumerPrefetch: config.defaultPrefetch,
    isDefaultPrefetchGlobal: config.isDefaultPrefetchGlobal && config.allowsGlobalQos,
    relaxesQuorumRedeclaration: config.relaxesQuorumRedeclaration,
    allowsGlobalQos: config.allowsGlobalQos,
    allowsAddressesV1: config.allowsAddressesV1,
    allowsUndescribedFilters: config.allowsUndescribedFilters,
    consumersPerChannelMax: config.consumersPerChannelMax,
    channelsPerNodeMax: config.channelsPerNodeMax,
    connectionsMax: smaller(clientSocketsMax(), config.connectionsMax),
    ...config.protocols.interceptors,
    ...config.protocols.limits,
  })
}

function reportedAs(version: string | undefined): Pick<BrokerConfig, 'product' | 'version'> {
  if (version === undefined) return { product: DEFAULT_BROKER_CONFIG.ownProduct, version: VERSION }
  return { product: DEFAULT_BROKER_CONFIG.product, version }
}

function smaller(left: number | undefined, right: number | undefined): number | undefined {
  return left === undefined || right === undefined ? (left ?? right) : Math.min(left, right)
}
