/** Extracts the username from a client certificate, for the EXTERNAL mechanism. */
import type { X509Certificate } from 'node:crypto'
import { isIPv6, SocketAddress } from 'node:net'
import type { CertificateName } from '@warren/config'
import { commonName, distinguishedName, type Name } from './distinguished-name.ts'

const LABELS: Readonly<Record<CertificateName['type'], string>> = {
  dns: 'DNS:',
  ip: 'IP Address:',
  email: 'email:',
  uri: 'URI:',
  otherName: 'othername:',
}
/** Node prints these in place of a value that it cannot decode. Every such certificate would be the same user. */
const PLACEHOLDER = /^<(?:unsupported|invalid)[^>]*>$/

/** Returns undefined if the certificate has no name of that kind. */
export function certificateUser(
  { subjectAltName = '' }: Pick<X509Certificate, 'subjectAltName'>,
  subject: Name,
  { from, type, index }: CertificateName,
): string | undefined {
  if (from === 'distinguishedName') return subject.length === 0 ? undefined : distinguishedName(subject)
  if (from === 'commonName') return commonName(subject)
  const name = alternativeNames(subjectAltName, LABELS[type])[index]
  if (name === undefined || PLACEHOLDER.test(name)) return undefined
  return type === 'ip' && isIPv6(name) ? new SocketAddress({ address: name, family: 'ipv6' }).address : name
}

/** Parses `DNS:a.example, URI:"urn:x\u002c y"`. Node writes a value with special characters as a JSON string, commas escaped. */
function alternativeNames(text: string, label: string): readonly (string | undefined)[] {
  return text
    .split(', ')
    .filter((name) => name.startsWith(label))
    .map((name) =>
      unquote(name.slice(label.length))?.replace(/^UPN:/, (prefix) => (label === LABELS.otherName ? '' : prefix)),
    )
}

function unquote(name: string): string | undefined {
  try {
    return name.startsWith('"') ? String(JSON.parse(name)) : name
  } catch {
    return undefined
  }
}
