/** Builds Node's TLS client options for a connection to another service from the configured files. */
import {
  type ConnectionOptions,
  checkServerIdentity,
  createSecureContext,
  type DetailedPeerCertificate,
  type SecureContext,
} from 'node:tls'
import type { OutgoingTls } from '@warren/config'
import type { Result } from '@warren/kernel'
import { readCertificates, readPrivateKey } from '@warren/rpc'
import { LRUCache } from 'lru-cache'
import { intermediateCount, systemAuthorities } from './trust.ts'

export type OutgoingContext = Pick<
  ConnectionOptions,
  'secureContext' | 'rejectUnauthorized' | 'servername' | 'checkServerIdentity'
>

type TlsFiles = Pick<OutgoingTls, 'caCertFile' | 'certFile' | 'keyFile' | 'password' | 'verifies'>

/** Parsing the system's CAs blocks for about 30 ms, too long to repeat for every connection. Keyed by the files' contents. */
const SYSTEM_CONTEXTS = new LRUCache<string, SecureContext>({ max: 16 })

/** Reads the files, which may have been renewed. Throws an error for the operator when one cannot be used. */
export function clientContext({ caCertFile, certFile, keyFile, password, verifies }: TlsFiles): SecureContext {
  const certificates = (file: string, what: string): string[] => orThrow(readCertificates(file, what)).map(String)
  const key = keyFile === undefined ? undefined : orThrow(readPrivateKey(keyFile, password))
  const identity = {
    cert: certFile === undefined ? undefined : certificates(certFile, 'a client certificate').join(''),
    key: key?.export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
  if (caCertFile !== undefined)
    return createSecureContext({ ...identity, ca: certificates(caCertFile, 'CA certificates') })
  if (!verifies) return createSecureContext(identity)
  const contents = JSON.stringify(identity)
  const context = SYSTEM_CONTEXTS.get(contents) ?? createSecureContext({ ...identity, ca: [...systemAuthorities()] })
  SYSTEM_CONTEXTS.set(contents, context)
  return context
}

/** Throws an error for the operator when a file cannot be used. */
export function outgoingContext(tls: OutgoingTls): OutgoingContext {
  const { verifies, serverName, depth } = tls
  return {
    secureContext: clientContext(tls),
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
