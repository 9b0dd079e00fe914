/** Reads and validates the certificate, key, CAs and revocation lists of a TLS listener. */
import { constants, createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { createSecureContext, DEFAULT_CIPHERS, type TlsOptions } from 'node:tls'
import type { TlsConfig } from '@warren/config'
import { errorMessage, fail, ok, type Result } from '@warren/kernel'
import { type ChainExpiry, chainOf, nameLine, readCertificates, readPrivateKey } from '@warren/rpc'
import { readRevocationLists } from './revocation-lists.ts'
import { systemAuthorities } from './trust.ts'

/** Node's default excludes the DHE suites, which are the only use of configured DH parameters. */
const CIPHERS_WITH_DHE = DEFAULT_CIPHERS.replace('!kDHE:', '')

export interface ServerCertificate extends ChainExpiry {
  /** For `tls.createServer`, and for `setSecureContext` after a renewal. */
  readonly options: TlsOptions
  /** `CN=broker.example.org` */
  readonly subject: string
  /** The certificates of `cacertfile`. */
  readonly authorities: readonly X509Certificate[]
}

/** Fails with one message per problem, each naming its file. An expired certificate is accepted: clients decide on that. */
export function readServerCertificate(config: TlsConfig): Result<ServerCertificate, readonly string[]> {
  try {
    const certificate = readFiles(config)
    // OpenSSL applies further rules, such as a minimum key size, only when it builds a context.
    if (certificate.ok) createSecureContext(certificate.value.options)
    return certificate
  } catch (error) {
    return fail([`${config.certFile}: rejected by OpenSSL: ${errorMessage(error)}`])
  }
}

function readFiles(config: TlsConfig): Result<ServerCertificate, readonly string[]> {
  const { inlineCertificates, inlineKey } = config
  const given = inlineCertificates
    ? ok(inlineCertificates.map((pem) => new X509Certificate(pem)))
    : readCertificates(config.certFile, 'the server certificate')
  const key = inlineKey ? ok(createPrivateKey(inlineKey)) : readPrivateKey(config.keyFile, config.password)
  const authorities = readAuthorities(config)
  const revoked = readRevocationLists(config.revocationLists ?? [])
  const problems: string[] = []
  for (const part of [given, key, authorities, revoked]) if (!part.ok) problems.push(part.error)
  if (!given.ok || !key.ok || !authorities.ok || !revoked.ok) return fail(problems)
  const own = ownCertificate(given.value, key.value)
  if (own === undefined) {
    return fail([`${config.keyFile}: the private key does not match any certificate in ${config.certFile}`])
  }
  if (!hasUsableSuite(config, key.value)) {
    const advice = 'Add a TLS 1.2 suite for that key type, or enable tlsv1.3'
    return fail([
      `${config.certFile}: no suite in ciphers works with TLS 1.2 and this ${key.value.asymmetricKeyType?.toUpperCase()} key. ${advice}`,
    ])
  }
  const { sent, expiry } = chainOf(own, given.value, authorities.value)
  if (Number.isNaN(expiry.expiresAtMs))
    return fail([`${config.certFile}: the expiry date of the certificate is invalid`])
  const secureOptions =
    (config.refusesRenegotiation === true ? constants.SSL_OP_NO_RENEGOTIATION : 0) |
    (config.refusesResumption === true ? constants.SSL_OP_NO_TICKET : 0)
  const trustsSystem = config.caCertFile === undefined && config.asksCertificate
  return ok({
    subject: nameLine(own.subject),
    ...expiry,
    authorities: authorities.value,
    options: {
      cert: withSoleRoot(sent, authorities.value, config).join(''),
      key: key.value.export({ type: 'pkcs8', format: 'pem' }).toString(),
      ...(config.caCertFile === undefined ? {} : { ca: authorities.value.map(String) }),
      ...(trustsSystem ? { ca: [...systemAuthorities()] } : {}),
      minVersion: config.minVersion,
      maxVersion: config.maxVersion,
      honorCipherOrder: config.honorsCipherOrder,
      ...(config.dhParameters === undefined ? {} : { dhparam: config.dhParameters, ciphers: CIPHERS_WITH_DHE }),
      ...(secureOptions === 0 ? {} : { secureOptions }),
      ...(revoked.value.length === 0 ? {} : { crl: [...revoked.value] }),
      ...(config.ciphers === undefined ? {} : { ciphers: config.ciphers.join(':') }),
    },
  })
}

/**
 * For a certificate without a chain, OpenSSL looks up, verifies and sends its CA in each handshake. That work is saved
 * if there is no choice among CAs, and no server name whose certificate would inherit this chain from Node.js.
 */
function withSoleRoot(
  sent: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
  { hosts }: TlsConfig,
): readonly X509Certificate[] {
  const [[own], [root]] = [sent, authorities]
  const isUnambiguous = sent.length === 1 && authorities.length === 1 && (hosts?.size ?? 0) === 0
  if (!isUnambiguous || own === undefined || root === undefined || own.raw.equals(root.raw)) return sent
  return own.checkIssued(root) && own.verify(root.publicKey) ? [own, root] : sent
}

/** An empty file is accepted if no client is verified: cert-manager writes one for a certificate of a public CA. */
function readAuthorities({ caCertFile, asksCertificate }: TlsConfig): Result<readonly X509Certificate[], string> {
  if (caCertFile === undefined) return ok([])
  return readCertificates(caCertFile, 'CA certificates', { allowsEmptyFile: !asksCertificate })
}

/** TLS 1.3 suites work with any key, and keep their defaults if none is listed. A TLS 1.2 suite needs one key type. */
function hasUsableSuite({ ciphers, maxVersion, hosts }: TlsConfig, key: KeyObject): boolean {
  // The suites may be meant for the certificate of another server name, which is checked separately.
  if (ciphers === undefined || maxVersion === 'TLSv1.3' || (hosts?.size ?? 0) > 0) return true
  const isRsa = key.asymmetricKeyType?.startsWith('rsa') === true
  return ciphers.some((name) => !/^TLS_/i.test(name) && /ECDSA/i.test(name) !== isRsa)
}

function ownCertificate(given: readonly X509Certificate[], key: KeyObject): X509Certificate | undefined {
  return given.find((certificate) => certificate.checkPrivateKey(key))
}
