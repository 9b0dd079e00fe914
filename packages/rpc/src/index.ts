export { Cookie } from './auth/cookie.ts'
export { connectToHost } from './connect/connect-to-host.ts'
export {
  CHECKED_PREFIX,
  type ControlHandler,
  type ControlReply,
  type ControlRequest,
  type Json,
  type UsageReason,
} from './control/control-handler.ts'
export { DataChannel } from './control/data-channel.ts'
export { PeerEndpoint } from './peer-endpoint.ts'
export { type ChainExpiry, chainOf, expiryOf, firstExpiry, latestFirst } from './tls/certificate-chain.ts'
export type { TlsFiles } from './tls/certificate-check.ts'
export type { Encryption } from './tls/cookie-tls.ts'
export { PeerTlsAcceptor } from './tls/peer-tls-acceptor.ts'
export { decodePem, readCertificates, readPrivateKey } from './tls/pem-files.ts'
export { readTlsFiles } from './tls/tls-files.ts'
export { TlsIdentity } from './tls/tls-identity.ts'
export { nameLine } from './tls/tls-texts.ts'
