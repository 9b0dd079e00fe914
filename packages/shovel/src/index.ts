export { SHOVEL } from '@warren/model'
export type { TlsWishes } from './addresses/broker-address.ts'
export { addressErrorKind, type BrokerAddress, parseBrokerAddress, shownAddress } from './addresses/broker-address.ts'
export { SPARE_DELIVERIES } from './amqp10/inspecting-source.ts'
export { deleteQueue } from './backlog/backlog-queue.ts'
export { isBacklogName, storedBacklogOf } from './backlog/shovel-backlog.ts'
export { type BodySample, fingerprint } from './carrying/tally.ts'
export type { ByteStream, Dialer, StreamOwner } from './client/byte-stream.ts'
export { findQueue } from './client/channel-calls.ts'
export { ClientConnection, Refused } from './client/client-connection.ts'
export { upstreamQueueOf } from './federation/exchange-run.ts'
export { FederationLinks, linkSubjectsOf, policiesWithoutUpstream } from './federation/federation-links.ts'
export type { FederationLinkStatus } from './federation/link-run.ts'
export { UPSTREAM, UPSTREAM_SET, upstreamFaults, upstreamSetFaults } from './federation/upstream-parameter.ts'
export { type Fault, fault, wrongValue } from './parameters/field-rules.ts'
export { brokerKey, hasNewRemoteEnd, remoteAddressesOf } from './parameters/remote-ends.ts'
export {
  addressesOf,
  type Declaration,
  isAmqp10,
  KEEP_PROTOCOL,
  NO_VHOST,
  ON_DEMAND,
  readShovel,
  type StaticShovel,
  shovelFaults,
} from './parameters/shovel-parameter.ts'
export { hidePasswords, restorePasswords, STORED } from './parameters/stored-passwords.ts'
export type { ShovelStatus } from './shovels/shovel.ts'
export type { StaticProgress } from './shovels/shovel-progress.ts'
export type { CarriedReport } from './shovels/shovels.ts'
export { Shovels } from './shovels/shovels.ts'
