import { isIP } from 'node:net'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { readProxyHeader } from './proxy-header.ts'

const SIGNATURE = '0d0a0d0a000d0a515549540a'

test.each([
  ['PROXY TCP4 192.0.2.7 198.51.100.1 56324 5672\r\n', '192.0.2.7:56324 -> 198.51.100.1:5672'],
  ['PROXY TCP6 2001:db8::1 ::1 1 5671\r\n', '2001:db8::1:1 -> ::1:5671'],
  ['PROXY TCP6 2001:0DB8:0:0:0:0:0:1 ::ffff:192.0.2.7 1 2\r\n', '2001:db8::1:1 -> 192.0.2.7:2'],
  ['PROXY UNKNOWN ffff::1 whatever\r\n', 'itself'],
])('a line of version 1: %j', (line, expected) => {
  expect(shown(Buffer.from(`${line}AMQP`))).toBe(`${expected}, ${line.length}`)
})

test.each([
  ['IPv4', `${SIGNATURE}2111000cc0000207c63364010fa01628`, '192.0.2.7:4000 -> 198.51.100.1:5672, 28'],
  ['IPv6', `${SIGNATURE}21210024${'0'.repeat(31)}1${'0'.repeat(31)}20fa01628`, '::1:4000 -> ::2:5672, 52'],
  [
    'an IPv4-mapped address',
    `${SIGNATURE}21210024${'0'.repeat(20)}ffffc000020720010db8${'0'.repeat(23)}a0fa01628`,
    '192.0.2.7:4000 -> 2001:db8::a:5672, 52',
  ],
  [
    'more about the client',
    `${SIGNATURE}21110010c0000207c63364010fa0162804000100`,
    '192.0.2.7:4000 -> 198.51.100.1:5672, 32',
  ],
  ['a look at the port', `${SIGNATURE}20000000`, 'itself, 16'],
])('a header of version 2 with %s', (_, bytes, expected) => {
  expect(shown(Buffer.from(`${bytes}414d5150`, 'hex'))).toBe(expected)
})

const extension = (type, ...parts) => {
  const value = Buffer.concat(parts.map((part) => Buffer.from(part)))
  return Buffer.concat([Buffer.from([type, value.length >> 8, value.length & 255]), value])
}
const ssl = (version, cipher) =>
  extension(0x20, [1, 0, 0, 0, 0], extension(0x21, version), extension(0x22, 'name'), extension(0x23, cipher))

/** The TLS details of a header with these extensions, which the client's first bytes follow. */
function tlsOf(extensions: Buffer, following = Buffer.from('AMQP')): string | undefined {
  const header = Buffer.concat([Buffer.from(`${SIGNATURE}21110000c0000207c63364010fa01628`, 'hex'), extensions])
  header.writeUInt16BE(header.length - 16, 14)
  const { proxiedTls } = readProxyHeader(Buffer.concat([header, following])).value.endpoints
  return proxiedTls && Object.values(proxiedTls).join(' ')
}

test.each([
  ['TLSv1.3', 'TLS_AES_256_GCM_SHA384', 'tlsv1.3 any aes_256_gcm aead'],
  ['TLSv1.2', 'ECDHE-RSA-AES128-GCM-SHA256', 'tlsv1.2 ecdhe_rsa aes_128_gcm aead'],
  ['TLSv1.2', 'ECDHE-ECDSA-CHACHA20-POLY1305', 'tlsv1.2 ecdhe_ecdsa chacha20_poly1305 aead'],
  ['TLSv1.2', 'AES256-SHA', 'tlsv1.2 rsa aes_256_cbc sha'],
  ['TLSv1.2', 'DHE-RSA-AES128-SHA256', 'tlsv1.2 dhe_rsa aes_128_cbc sha256'],
  ['TLSv1', 'ECDHE-RSA-AES128-SHA', 'tlsv1 ecdhe_rsa aes_128_cbc sha'],
  ['TLSv1.3', '', undefined],
  ['TLSv1.3', 'NONSENSE', undefined],
  ['TLSv1.3', 'TLS_\x1b[2J', undefined],
  ['TLSv9', 'TLS_AES_256_GCM_SHA384', undefined],
])('the TLS details %s and %j are named as in RabbitMQ', (version, cipher, expected) => {
  expect(tlsOf(Buffer.concat([extension(0x02, 'example.org'), ssl(version, cipher)]))).toBe(expected)
})

test("TLS details that are cut off are ignored, and the client's bytes do not complete them", () => {
  const whole = ssl('TLSv1.3', 'TLS_AES_256_GCM_SHA384')
  for (let length = 0; length < whole.length; length += 1)
    expect(tlsOf(whole.subarray(0, length), whole.subarray(length))).toBeUndefined()
})

test('a header that is cut anywhere is waited for', () => {
  for (const bytes of [
    Buffer.from('PROXY TCP4 1.1.1.1 2.2.2.2 1 2\r\n'),
    Buffer.from(`${SIGNATURE}2111000cc0000207c63364010fa01628`, 'hex'),
  ]) {
    for (let length = 0; length < bytes.length; length += 1)
      expect(readProxyHeader(bytes.subarray(0, length))).toBeUndefined()
  }
})

test.each([
  ['no header', 'AMQP\0\0\x09\x01'],
  ['a line without an end', `PROXY TCP4 ${'1'.repeat(120)}`],
  ['a line with a wrong port', 'PROXY TCP4 1.1.1.1 2.2.2.2 70000 2\r\n'],
  ['a line of another family', 'PROXY UDP4 1.1.1.1 2.2.2.2 1 2\r\n'],
  ['a line with a host name', 'PROXY TCP4 localhost 2.2.2.2 1 2\r\n'],
  ['an unknown command', Buffer.from(`${SIGNATURE}2211000cc0000207c63364010fa01628`, 'hex').toString('latin1')],
  ['an unknown address family', Buffer.from(`${SIGNATURE}21410000`, 'hex').toString('latin1')],
  ['version 3', Buffer.from(`${SIGNATURE}31110000`, 'hex').toString('latin1')],
  ['addresses that are missing', Buffer.from(`${SIGNATURE}21110004c0000207`, 'hex').toString('latin1')],
  ['a header of 60 KB', Buffer.from(`${SIGNATURE}2111f000`, 'hex').toString('latin1')],
])('%s is refused at once', (_, bytes) => {
  expect(readProxyHeader(Buffer.from(bytes, 'latin1'))).toMatchObject({ ok: false })
})

test('a mutated header is refused, incomplete, or has valid addresses, however it is split', async () => {
  const headers = fc.constantFrom(
    Buffer.from('PROXY TCP4 192.0.2.7 198.51.100.1 56324 5672\r\nAMQP'),
    Buffer.from('PROXY TCP6 2001:db8::1 ::ffff:192.0.2.7 1 5671\r\nAMQP'),
    Buffer.from(`${SIGNATURE}21110010c0000207c63364010fa0162804000100`, 'hex'),
    Buffer.from(`${SIGNATURE}21210024${'0'.repeat(31)}1${'f'.repeat(32)}0fa01628`, 'hex'),
  )
  const byte = fc.oneof(fc.nat(255), fc.constantFrom(...Buffer.from('0f:.% \r\n')))
  const edits = fc.array(fc.tuple(fc.nat(51), byte), { maxLength: 3 })
  const outcomes = new Set<boolean | undefined>()
  const check = fc.property(headers, edits, fc.nat(60), (original, changes, cut) => {
    const bytes = Buffer.from(original)
    for (const [at, value] of changes) bytes[at] = value
    const header = readProxyHeader(bytes)
    outcomes.add(header?.ok)
    expect(readProxyHeader(bytes.subarray(0, cut)) ?? header).toEqual(header)
    if (header?.ok !== true) return
    const { length, endpoints } = header.value
    expect(length).toBeLessThanOrEqual(bytes.length)
    if (endpoints !== undefined) expect(isIP(endpoints.peerHost) * isIP(endpoints.host)).not.toBe(0)
  })
  await fc.assert(check, { seed: 1, numRuns: 10_000 })
  expect(outcomes.size).toBe(3)
})

function shown(bytes: Buffer): string {
  const header = readProxyHeader(bytes)
  if (header === undefined || !header.ok) return String(header?.error)
  const { endpoints, length } = header.value
  if (endpoints === undefined) return `itself, ${length}`
  const { peerHost, peerPort, host, port } = endpoints
  return `${peerHost}:${peerPort} -> ${host}:${port}, ${length}`
}
