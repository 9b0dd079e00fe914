/** The TLS details of a connection, in RabbitMQ's format. */
import type { X509Certificate } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import type { TlsFacts } from '@warren/broker'
import type { CertificateName } from '@warren/config'
import { certificateUser } from './certificate-user.ts'
import { certificateNames, distinguishedName } from './distinguished-name.ts'

export function tlsFacts(socket: TLSSocket, userName: CertificateName): TlsFacts {
  const certificate = socket.getPeerX509Certificate()
  return Object.freeze({
    protocol: (socket.getProtocol() ?? '').toLowerCase(),
    ...suiteFacts(socket.getCipher().standardName),
    ...(certificate === undefined ? {} : { peer: peerFacts(certificate, userName) }),
  })
}

function peerFacts(certificate: X509Certificate, userName: CertificateName): NonNullable<TlsFacts['peer']> {
  const { subject = [], issuer = [] } = certificateNames(certificate.raw) ?? {}
  return Object.freeze({
    subject: distinguishedName(subject),
    issuer: distinguishedName(issuer),
    userName: certificateUser(certificate, subject, userName),
    validity: `${isoTime(certificate.validFrom)} - ${isoTime(certificate.validTo)}`,
  })
}

/** Splits a name such as `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256`. TLS 1.3 suites name no key exchange. */
export function suiteFacts(name: string): Pick<TlsFacts, 'keyExchange' | 'cipher' | 'hash'> {
  const [exchange, rest] = name.includes('_WITH_') ? name.slice(4).split('_WITH_') : ['any', name.slice(4)]
  const [, cipher = '', hash = ''] = /^(.*?)(?:_(SHA\d*|MD5))?$/.exec(rest ?? '') ?? []
  const hasOwnHash = /GCM|CCM|POLY1305/.test(cipher)
  return {
    keyExchange: (exchange ?? '').toLowerCase(),
    cipher: cipher.toLowerCase(),
    hash: hasOwnHash ? 'aead' : hash.toLowerCase(),
  }
}

function isoTime(text: string): string {
  const time = new Date(text)
  return Number.isNaN(time.getTime()) ? text : time.toISOString().replace('.000', '')
}
