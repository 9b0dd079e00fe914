/**
 * The PROXY protocol, versions 1 and 2 (HAProxy: The PROXY protocol, §2): the header in which a load balancer
 * passes on the address of its client, and the client's TLS version and cipher suite. Pure.
 */
import type { TransportFacts } from '@warren/broker'
import { fail, ok, type Result } from '@warren/kernel'
import { namedSuiteFacts, normalAddress, normalIpv6 } from '@warren/platform/client-sockets'

export interface Endpoints {
  readonly peerHost: string
  readonly peerPort: number
  readonly host: string
  readonly port: number
  readonly proxiedTls?: NonNullable<TransportFacts['proxiedTls']>
}

interface ProxyHeader {
  /** Undefined if the connection is the load balancer's own, such as a health check. */
  readonly endpoints: Endpoints | undefined
  /** In bytes. The client's data follows. */
  readonly length: number
}

const SIGNATURE = Buffer.from('\r\n\r\n\0\r\nQUIT\n', 'latin1')
const HEAD_BYTES = 16
/** §2.1: the longest version 1 header, including CRLF. */
const LINE_BYTES_MAX = 107
/** Version 2 may carry extensions after the addresses, typically a few hundred bytes. */
const BYTES_MAX = 4_096
/** §2.2.6: the extension for TLS, and two of the extensions within it. */
const TYPE_SSL = 0x20
const SUBTYPE_VERSION = 0x21
const SUBTYPE_CIPHER = 0x23
/** The client's flags and the result of its certificate's verification precede those extensions. */
const SSL_HEAD_BYTES = 5
const EXTENSION_HEAD_BYTES = 3
const NO_HEADER = 'no PROXY protocol header, although proxy_protocol = true: enable it on the load balancer'

/** Returns undefined while the header is incomplete. */
export function readProxyHeader(bytes: Buffer): Result<ProxyHeader, string> | undefined {
  const isBinary = startsAlike(bytes, SIGNATURE)
  if (!isBinary && !startsAlike(bytes, Buffer.from('PROXY '))) return fail(NO_HEADER)
  return isBinary ? readBinary(bytes) : readLine(bytes)
}

function startsAlike(bytes: Buffer, expected: Buffer): boolean {
  const length = Math.min(bytes.length, expected.length)
  return bytes.subarray(0, length).equals(expected.subarray(0, length))
}

function readLine(bytes: Buffer): Result<ProxyHeader, string> | undefined {
  const end = bytes.subarray(0, LINE_BYTES_MAX).indexOf('\r\n')
  if (end < 0)
    return bytes.length < LINE_BYTES_MAX ? undefined : fail('PROXY protocol: the version 1 header is too long')
  const length = end + 2
  const [, family, source = '', destination = '', peerPort, port] = bytes.toString('latin1', 0, end).split(' ')
  if (family === 'UNKNOWN') return ok({ endpoints: undefined, length })
  const [peerHost, host] = [normalAddress(source), normalAddress(destination)]
  const isTcp = family === 'TCP4' || family === 'TCP6'
  if (!isTcp || peerHost === undefined || host === undefined || !isPort(peerPort) || !isPort(port)) {
    return fail('PROXY protocol: malformed version 1 header')
  }
  return ok({ endpoints: { peerHost, peerPort: Number(peerPort), host, port: Number(port) }, length })
}

function isPort(text: string | undefined): boolean {
  return text !== undefined && /^\d{1,5}$/.test(text) && Number(text) <= 65_535
}

function readBinary(bytes: Buffer): Result<ProxyHeader, string> | undefined {
  if (bytes.length < HEAD_BYTES) return undefined
  const length = HEAD_BYTES + bytes.readUInt16BE(14)
  if (length > BYTES_MAX) return fail(`PROXY protocol: the header is larger than ${BYTES_MAX} bytes`)
  if (bytes.length < length) return undefined
  const versionAndCommand = bytes[12] ?? 0
  if (versionAndCommand >>> 4 !== 2) return fail('PROXY protocol: unsupported version')
  const family = (bytes[13] ?? 0) >>> 4
  const command = versionAndCommand & 15
  const isLocal = command === 0
  // §2.2: other values must be refused. Accepting them would give the client the address of the load balancer.
  if (command > 1 || (!isLocal && family > 3)) return fail('PROXY protocol: unknown command or address family')
  const addressBytes = family === 1 ? 4 : family === 2 ? 16 : 0
  if (isLocal || addressBytes === 0) return ok({ endpoints: undefined, length })
  const ports = HEAD_BYTES + 2 * addressBytes
  if (length < ports + 4) return fail('PROXY protocol: the header is too short for its addresses')
  const address = (at: number) => addressText(bytes.subarray(at, at + addressBytes))
  const [peerHost, host] = [address(HEAD_BYTES), address(HEAD_BYTES + addressBytes)]
  const endpoints = { peerHost, peerPort: bytes.readUInt16BE(ports), host, port: bytes.readUInt16BE(ports + 2) }
  const proxiedTls = readTls(bytes.subarray(ports + 4, length))
  return ok({ endpoints: proxiedTls === undefined ? endpoints : { ...endpoints, proxiedTls }, length })
}

/** Undefined unless the extensions name both a known version and a known cipher suite, as in RabbitMQ. */
function readTls(extensions: Buffer): TransportFacts['proxiedTls'] {
  const details = findExtension(extensions, TYPE_SSL)?.subarray(SSL_HEAD_BYTES)
  if (details === undefined) return undefined
  const protocol = findExtension(details, SUBTYPE_VERSION)?.toString('latin1').toLowerCase() ?? ''
  const suite = namedSuiteFacts(findExtension(details, SUBTYPE_CIPHER)?.toString('latin1') ?? '')
  return suite !== undefined && /^tlsv1(\.[1-3])?$/.test(protocol) ? { protocol, ...suite } : undefined
}

/** Each extension has a type, a length and a value. One that is cut off is ignored. */
function findExtension(extensions: Buffer, type: number): Buffer | undefined {
  for (let at = 0; at + EXTENSION_HEAD_BYTES <= extensions.length;) {
    const end = at + EXTENSION_HEAD_BYTES + extensions.readUInt16BE(at + 1)
    if (end > extensions.length) break
    if (extensions[at] === type) return extensions.subarray(at + EXTENSION_HEAD_BYTES, end)
    at = end
  }
  return undefined
}

function addressText(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join('.')
  return normalIpv6(Array.from({ length: 8 }, (_, at) => bytes.readUInt16BE(2 * at).toString(16)).join(':'))
}
