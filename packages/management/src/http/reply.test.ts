import { once } from 'node:events'
import { createServer } from 'node:http'
import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { acceptsGzip, send } from './reply.ts'

test('a compressed reply is decompressed for a client that does not accept gzip', async () => {
  const text = 'queue '.repeat(500_000)
  const reply = { kind: 'gzipped', type: 'text/plain', bytes: gzipSync(text) }
  const server = createServer((request, response) => void send(reply, request, response)).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const url = `http://127.0.0.1:${server.address().port}`
  const response = await fetch(url, { headers: { 'accept-encoding': 'identity' } })
  expect(response.headers.get('content-encoding')).toBeNull()
  expect(Number(response.headers.get('content-length'))).toBe(text.length)
  expect(await response.text()).toBe(text)
})

test.each(['gzip', 'deflate, GZIP', 'br;q=1.0, gzip; q=0.5', '*'])('%j allows gzip', (header) => {
  expect(acceptsGzip(header)).toBe(true)
})

test.each([undefined, 'identity', 'gzip;q=0', 'gzip; q=0.000, *', '*;q=0', 'not-gzip'])('%j does not', (header) => {
  expect(acceptsGzip(header)).toBe(false)
})
