/** Builds Node's TLS client options for a connection to another service from the configured files. */
import { Agent, type AgentOptions } from 'node:https'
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
import { readRevocationLists } from './revocation-lists.ts'
import { intermediateCount, systemAuthorities } from './trust.ts'

export type OutgoingContext = Pick<
  ConnectionOptions,
  'secureContext' | 'rejectUnauthorized' | 'servername' | 'checkServerIdentity'
>

type TlsFiles = Pick<OutgoingTls, 'caCertFile' | 'certFile' | 'keyFile' | 'password' | 'verifies'> &
  Partial<
    Pick<OutgoingTls, 'minVersion' | 'maxVersion' | 'ciphers' | 'revocationLists' | 'inlineCertificates' | 'inlineKey'>
  >

/** Parsing the system's CAs blocks for about 30 ms, too long to repeat for every connection. Keyed by the files' contents. */
const SYSTEM_CONTEXTS = new LRUCache<string, SecureContext>({ max: 16 })

/** Reads the files, which may have been renewed. Throws an error for the operator when one cannot be used. */
export function clientContext(tls: TlsFiles): SecureContext {
  const { caCertFile, certFile, keyFile, password, verifies, minVersion, maxVersion } = tls
  const certificates = (file: string, what: string): string[] => orThrow(readCertificates(file, what)).map(String)
  const key = keyFile === undefined || tls.inlineKey ? undefined : orThrow(readPrivateKey(keyFile, password))
  const chain =
    tls.inlineCertificates ?? (certFile === undefined ? undefined : certificates(certFile, 'a client certificate'))
  const options = {
    cert: chain?.join(''),
    key: tls.inlineKey ?? key?.export({ type: 'pkcs8', format: 'pem' }).toString(),
    minVersion,
    maxVersion,
    ciphers: tls.ciphers?.join(':'),
    crl: [...orThrow(readRevocationLists(tls.revocationLists ?? []))],
  }
  if (caCertFile !== undefined)
    return createSecureContext({ ...options, ca: certificates(caCertFile, 'CA certificates') })
  if (!verifies) return createSecureContext(options)
  const contents = JSON.stringify(options)
  const context = SYSTEM_CONTEXTS.get(contents) ?? createSecureContext({ ...options, ca: [...systemAuthorities()] })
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
      if (count > depth) return new Error(`the certificate chain has ${count} intermediate CAs, but depth is ${depth}`)

      return checkServerIdentity(host, certificate)
    },
  }
}

/**
 * Throws an error for the operator when a file cannot be used. Revocation lists expire and are replaced, so they are read
 * again for each connection, and no session is resumed, which would skip the check. The agent's `createConnection` then
 * throws too, which `connectToHost` catches.
 */
export function outgoingAgent(tls: OutgoingTls, options: AgentOptions): Agent {
  const checksRevocation = (tls.revocationLists ?? []).length > 0
  const agent = new Agent({ ...options, ...outgoingContext(tls), ...(checksRevocation && { maxCachedSessions: 0 }) })
  if (!checksRevocation) return agent
  const connect = agent.createConnection.bind(agent)
  // The options are passed on to `tls.connect`.
  agent.createConnection = (given) => connect({ ...given, secureContext: clientContext(tls) } as typeof given)
  return agent
}

/** The codes with which OpenSSL and Node.js reject a certificate. */
const CERTIFICATE_CODES = /CERT|^UNABLE_TO_(?:VERIFY_LEAF_SIGNATURE|GET_CRL)$|^INVALID_(?:CA|PURPOSE)$/

/** The message of a failed connection to an address that takes TLS options, with the option that may help. */
export function withAddressAdvice({ code = '', message }: NodeJS.ErrnoException): string {
  if (code === 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED')
    return 'the server requires a client certificate (certfile=FILE&keyfile=FILE in the address sets it)'
  return CERTIFICATE_CODES.test(code) ? `${message} (cacertfile=FILE in the address sets the trusted CA)` : message
}

function orThrow<Value>(result: Result<Value, string>): Value {
  if (!result.ok) throw new Error(result.error)
  return result.value
}
