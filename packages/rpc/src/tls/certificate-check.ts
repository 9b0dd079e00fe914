/** Checks the local certificate for problems that would make a peer reject it. */
import type { KeyObject, X509Certificate } from 'node:crypto'
import { checkServerIdentity } from 'node:tls'
import type { TlsMode } from './tls-identity.ts'
import { hostMismatchText, nameLine } from './tls-texts.ts'

export interface TlsFiles {
  /** A PEM file with the trusted CAs. The system's CAs are not trusted. */
  readonly caCertFile: string
  /** A PEM file with this side's certificate, followed by any intermediate certificates. */
  readonly certFile: string
  readonly keyFile: string
  /** The password of an encrypted key file. */
  readonly password?: string | undefined
  /** Whether the certificate of a dialled node must match the host in its name. */
  readonly checksHost: boolean
  /** Default: `require`. */
  readonly mode?: TlsMode
}

interface CheckedParts {
  readonly files: TlsFiles
  readonly authorities: readonly X509Certificate[]
  readonly chain: readonly X509Certificate[]
  readonly key: KeyObject
  readonly ownHost: string | undefined
  readonly nowMs: number
}

const SERVER_USE = '1.3.6.1.5.5.7.3.1' // RFC 5280 §4.2.1.12: serverAuth.
const CLIENT_USE = '1.3.6.1.5.5.7.3.2' // clientAuth.

/** Returns one message per problem. */
export function certificateProblems(parts: CheckedParts): readonly string[] {
  const { files, chain, authorities, key, ownHost, nowMs } = parts
  const [own] = chain
  if (own === undefined) return []
  const problems: string[] = []
  if (!own.checkPrivateKey(key)) {
    problems.push(
      `${files.keyFile}: not the key of the certificate in ${files.certFile}. Configure the key that belongs to the certificate`,
    )
  }
  for (const certificate of chain) problems.push(...dateProblems(files.certFile, certificate, nowMs))
  // A bundle may hold a renewed CA beside its expired certificate, and OpenSSL prefers the valid one.
  const valid = authorities.filter((authority) => dateProblems(files.caCertFile, authority, nowMs).length === 0)
  const issuer = issuerOf(chain, valid) ?? issuerOf(chain, authorities)
  if (issuer === undefined) {
    problems.push(
      `${files.certFile}: not issued by a CA in ${files.caCertFile} (issuer: ${nameLine(own.issuer)}). Add the intermediate certificates, or the CA that all nodes trust`,
    )
  } else problems.push(...dateProblems(files.caCertFile, issuer, nowMs))
  problems.push(...useProblems(files.certFile, own, ownHost !== undefined))
  const host = ownHost === undefined ? undefined : hostMismatch(ownHost, own)
  if (host !== undefined) {
    problems.push(`${files.certFile}: ${host}. Add the host of this node's name to subjectAltName`)
  }
  return problems
}

function hostMismatch(host: string, certificate: X509Certificate): string | undefined {
  if (checkServerIdentity(host, certificate.toLegacyObject()) === undefined) return undefined
  return hostMismatchText(host, certificate.subjectAltName ?? nameLine(certificate.subject))
}

function dateProblems(file: string, certificate: X509Certificate, nowMs: number): readonly string[] {
  const { validFrom, validTo, subject } = certificate
  const whose = `${file}: the certificate of ${nameLine(subject)}`
  if (nowMs > Date.parse(validTo)) return [`${whose} expired on ${dateOf(validTo)}. Renew the certificate`]
  if (nowMs >= Date.parse(validFrom)) return []
  return [
    `${whose} is valid only from ${dateOf(validFrom)}. Check the system clock, or use a certificate that is valid now`,
  ]
}

function useProblems(file: string, own: X509Certificate, isDialled: boolean): readonly string[] {
  const uses: readonly string[] | undefined = own.keyUsage // Without the extension, every use is allowed.
  if (uses === undefined) return []
  const missing = [
    ...(isDialled && !uses.includes(SERVER_USE) ? ['serverAuth'] : []),
    ...(uses.includes(CLIENT_USE) ? [] : ['clientAuth']),
  ]
  if (missing.length === 0) return []
  return [
    `${file}: its extendedKeyUsage lacks ${missing.join(' and ')}. It needs ${isDialled ? 'serverAuth and clientAuth, because nodes connect to each other' : 'clientAuth'}`,
  ]
}

/** The trusted CA that the chain leads to, or undefined if there is none. */
function issuerOf(
  chain: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): X509Certificate | undefined {
  let last = chain[0]
  const rest = new Set(chain.slice(1))
  while (last !== undefined) {
    const current = last
    const isIssuer = (candidate: X509Certificate) =>
      current.checkIssued(candidate) && current.verify(candidate.publicKey)
    const authority = authorities.find(isIssuer)
    if (authority !== undefined) return authority
    last = [...rest].find(isIssuer)
    if (last !== undefined) rest.delete(last)
  }
  return undefined
}

function dateOf(text: string): string {
  return new Date(text).toISOString().slice(0, 10)
}
