/** The command keys, versions and response codes of the RabbitMQ stream protocol. */

export const Key = {
  declarePublisher: 1,
  publish: 2,
  publishConfirm: 3,
  publishError: 4,
  querySequence: 5,
  deletePublisher: 6,
  subscribe: 7,
  deliver: 8,
  credit: 9,
  storeOffset: 10,
  queryOffset: 11,
  unsubscribe: 12,
  create: 13,
  delete: 14,
  metadata: 15,
  metadataUpdate: 16,
  peerProperties: 17,
  saslHandshake: 18,
  saslAuthenticate: 19,
  tune: 20,
  open: 21,
  close: 22,
  heartbeat: 23,
  route: 24,
  partitions: 25,
  consumerUpdate: 26,
  commandVersions: 27,
  streamStats: 28,
  createSuperStream: 29,
  deleteSuperStream: 30,
} as const

/** A response has the key of its request with this bit set. */
export const RESPONSE_BIT = 0x8000

export const Code = {
  ok: 1,
  streamDoesNotExist: 2,
  subscriptionIdAlreadyExists: 3,
  subscriptionIdDoesNotExist: 4,
  streamAlreadyExists: 5,
  streamNotAvailable: 6,
  saslMechanismNotSupported: 7,
  authenticationFailure: 8,
  authenticationFailureLoopback: 11,
  virtualHostAccessFailure: 12,
  unknownFrame: 13,
  frameTooLarge: 14,
  internalError: 15,
  accessRefused: 16,
  preconditionFailed: 17,
  publisherDoesNotExist: 18,
  noOffset: 19,
  saslCannotChangeMechanism: 20,
  saslCannotChangeUsername: 21,
} as const

/** The commands that the server announces, in RabbitMQ's order. */
export const ANNOUNCED_KEYS: readonly number[] = [
  Key.declarePublisher,
  Key.publish,
  Key.querySequence,
  Key.deletePublisher,
  Key.subscribe,
  Key.credit,
  Key.storeOffset,
  Key.queryOffset,
  Key.unsubscribe,
  Key.create,
  Key.delete,
  Key.metadata,
  Key.close,
  Key.heartbeat,
  Key.route,
  Key.partitions,
  Key.streamStats,
  Key.createSuperStream,
  Key.deleteSuperStream,
]

/** Version 2 of Publish adds a filter value to each entry. */
export function versionMax(key: number): number {
  return key === Key.publish ? 2 : 1
}

export const SIZE_BYTES = 4
/** The key and the version, which follow the size of every frame. */
export const COMMAND_BYTES = 4

/** Input that ends the connection with a Close frame. */
export class ProtocolError extends Error {
  override readonly name = 'ProtocolError'
  readonly code: number

  constructor(code: number, reason: string) {
    super(reason)
    this.code = code
  }
}
