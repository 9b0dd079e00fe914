/** Builds Node's TLS client options for a connection to another service from the configured files. */
import {
  type ConnectionOptions,
  checkServerIdentity,
  createSecureContext,
  type DetailedPeerCertificate,
} from 'node:tls'
import type { Result } from '@warren/kernel'
import { readCertificates, readPrivateKey } from '@warren/rpc'
import type { OutgoingTls } from '../config/tls/outgoing-tls.ts'
import { intermediateCount, systemAuthorities } from '../platform/tls/trust.ts'

export type OutgoingContext = Pick<
  ConnectionOptions,
  'secureContext' | 'rejectUnauthorized' | 'servername' | 'checkServerIdentity'
>

/** Throws an error for the operator when a file cannot be used. */
export function outgoingContext(tls: OutgoingTls): OutgoingContext {
  const { caCertFile, certFile, keyFile, password, verifies, serverName, depth } = tls
  const certificates = (file: string, what: string): string[] => orThrow(readCertificates(file, what)).map(String)
  const key = keyFile === undefined ? undefined : orThrow(readPrivateKey(keyFile, password))
  const secureContext = createSecureContext({
    ca: caCertFile === undefined ? [...systemAuthorities()] : certificates(caCertFile, 'CA certificates'),
    cert: certFile === undefined ? undefined : certificates(certFile, 'a client certificate').join(''),
    key: key?.export({ type: 'pkcs8', format: 'pem' }),
  })
  return {
    secureContext,
    rejectUnauthorized: verifies,
    // Node sends no server name when it is the empty string.
    ...(serverName === undefined ? {} : { servername: serverName === 'none' ? '' : serverName }),
    checkServerIdentity(host, certificate) {
      // Node passes the whole chain, although the declared type is that of a single certificate.
      const count = intermediateCount(certificate as DetailedPeerCertificate)
      if (count <= depth) return checkServerIdentity(host, certificate)
      return new Error(`the certificate chain has ${count} intermediate CAs, but depth is ${depth}`)
    },
  }
}

function orThrow<Value>(result: Result<Value, string>): Value {
  if (!result.ok) throw new Error(result.error)
  return result.value
}
