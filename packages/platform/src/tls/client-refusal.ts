/** Decides whether a listener refuses a client's certificate, and explains why. */
import type { X509Certificate } from 'node:crypto'
import type { TLSSocket } from 'node:tls'
import { nameLine } from '@warren/rpc/tls-texts'
import type { ClientRules } from './certificate-copy.ts'
import type { Alert } from './refusal-alert.ts'
import { intermediateCount } from './trust.ts'

export interface ClientRefusal {
  /** For the log. */
  readonly reason: string
  /** For the client. */
  readonly alert: Alert
}

/** Node has a code for only some of OpenSSL's results, and calls the others `UNSPECIFIED`. */
export interface VerifyError {
  readonly code: string
  readonly message: string
}

const UNKNOWN_CA = ["the client's certificate was not issued by a CA in cacertfile", 'unknownCa'] as const

const FAILURES: Readonly<Record<string, readonly [text: string, alert: Alert]>> = {
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_CA,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_CA,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_CA,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_CA,
  CERT_SIGNATURE_FAILURE: UNKNOWN_CA, // Another CA has the same name.
  UNABLE_TO_GET_ISSUER_CERT: ["cacertfile has the CA of the client's certificate, but not its root CA", 'unknownCa'],
  CERT_HAS_EXPIRED: ["the client's certificate has expired", 'certificateExpired'],
  CERT_NOT_YET_VALID: ["the client's certificate or one of its CAs is not valid yet", 'certificateExpired'],
  CERT_REVOKED: ["the client's certificate has been revoked", 'certificateRevoked'],
  UNABLE_TO_GET_CRL: ["crl_sources has no revocation list for a CA of the client's certificate", 'certificateUnknown'],
  CRL_HAS_EXPIRED: ['the revocation list of a CA has expired: install a current one', 'certificateUnknown'],
  INVALID_PURPOSE: [
    "the extendedKeyUsage of the client's certificate does not allow clientAuth",
    'unsupportedCertificate',
  ],
}

/** Returns undefined if the client is accepted. `error` is the result of OpenSSL's verification. Never throws. */
export function clientRefusal(
  socket: TLSSocket,
  config: ClientRules,
  error: VerifyError | undefined,
): ClientRefusal | undefined {
  try {
    const certificate = socket.getPeerX509Certificate()
    if (certificate === undefined) {
      // OpenSSL does not refuse a resumed session whose first connection had no certificate.
      return config.needsCertificate
        ? { reason: 'the client sent no certificate', alert: 'certificateRequired' }
        : undefined
    }
    const subject = nameLine(certificate.subject)
    if (error !== undefined) {
      const [text, alert] = explanationOf(error, certificate)
      return { reason: `${text} (${error.code}): ${subject}`, alert }
    }
    const between = intermediateCount(socket.getPeerCertificate(true))
    if (between <= config.depth) return undefined
    const reason = `the client's certificate chain has ${between} intermediate CAs, but depth is ${config.depth}: ${subject}`
    return { reason, alert: 'unknownCa' }
  } catch (thrown) {
    // Node parses the certificate only now, and any client can send a malformed one.
    return { reason: `the client's certificate cannot be read (${String(thrown)})`, alert: 'badCertificate' }
  }
}

function explanationOf({ code, message }: VerifyError, own: X509Certificate): readonly [text: string, alert: Alert] {
  if (code === 'CERT_HAS_EXPIRED' && Date.parse(own.validTo) > Date.now()) {
    return ["a CA in the chain of the client's certificate has expired", 'certificateExpired']
  }
  return FAILURES[code] ?? [`the client's certificate is not acceptable: ${message}`, 'badCertificate']
}
