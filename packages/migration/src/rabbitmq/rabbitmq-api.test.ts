import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { pemFile } from '@warren/testkit/certificates'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { RabbitmqApi } from './rabbitmq-api.ts'

function pem(name: string): string {
  return readFileSync(pemFile(name), 'utf8')
}

beforeAll(() => {
  const before = getCACertificates('default')
  setDefaultCACertificates([pem('ca')])
  return () => setDefaultCACertificates(before)
})

/** Fetches the definitions from an HTTPS server with this certificate, and records the credentials that it received. */
async function fetchDefinitions(certificate: string, key: string, query = '', options = {}) {
  const logins: (string | undefined)[] = []
  const server = createServer({ cert: pem(certificate), key: pem(key), ...options }, (request, response) => {
    logins.push(request.headers.authorization)
    response.end('{"queues":[]}')
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const broker = RabbitmqApi.at(`https://admin:secret@127.0.0.1:${(server.address() as AddressInfo).port}${query}`)
  return { definitions: broker.ok ? await broker.value.definitions() : broker, logins }
}

test('the API is read over HTTPS if its certificate is trusted', async () => {
  expect(await fetchDefinitions('node', 'node-key')).toEqual({
    definitions: { ok: true, value: { queues: [] } },
    logins: [`Basic ${btoa('admin:secret')}`],
  })
})

test.each([
  ['other', 'other-key', 'unable to verify'],
  ['expired', 'node-key', 'expired'],
  ['elsewhere', 'node-key', 'does not match'],
])('the password is not sent to a server with the certificate "%s"', async (certificate, key, reason) => {
  expect(await fetchDefinitions(certificate, key)).toEqual({
    definitions: { ok: false, error: expect.stringContaining(reason) },
    logins: [],
  })
})

test('cacertfile in the address sets the trusted CA', async () => {
  const query = `?cacertfile=${pemFile('other-ca')}`
  expect((await fetchDefinitions('other', 'other-key')).definitions.error).toContain('cacertfile=FILE')
  expect((await fetchDefinitions('other', 'other-key', query)).definitions.ok).toBe(true)
  expect((await fetchDefinitions('node', 'node-key', query)).logins, "the system's CA is replaced").toEqual([])
})

test('certfile and keyfile in the address set the client certificate', async () => {
  const demand = { requestCert: true, ca: pem('ca') }
  const query = `?certfile=${pemFile('node')}&keyfile=${pemFile('node-key')}`
  expect((await fetchDefinitions('node', 'node-key', '', demand)).definitions.error).toContain('certfile=FILE&keyfile')
  expect((await fetchDefinitions('node', 'node-key', query, demand)).definitions.ok).toBe(true)
})

test('a redirect is not followed with a client certificate', async () => {
  const paths: (string | undefined)[] = []
  const server = createServer({ cert: pem('node'), key: pem('node-key') }, (request, response) => {
    paths.push(request.url)
    response.writeHead(302, { location: '/moved' }).end()
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const query = `certfile=${pemFile('node')}&keyfile=${pemFile('node-key')}`
  const broker = RabbitmqApi.at(`https://127.0.0.1:${(server.address() as AddressInfo).port}?${query}`).value

  expect((await broker.definitions()).error).toContain('status 302')
  expect(paths).toEqual(['/api/definitions'])
})

test('a missing TLS file is named', () => {
  expect(RabbitmqApi.at('https://127.0.0.1?cacertfile=/absent.pem').error).toContain('/absent.pem')
})

test('the stored offsets of a stream need a plugin, which the error names', async () => {
  const server = createHttpServer((_, response) => response.writeHead(404).end())
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const broker = RabbitmqApi.at(`http://127.0.0.1:${(server.address() as AddressInfo).port}`).value

  expect((await broker.tracking({ vhost: '/', name: 's' })).error).toBe(
    'cannot read the stored offsets: run rabbitmq-plugins enable rabbitmq_stream_management on RabbitMQ',
  )
})

test('RabbitMQ 3.10, which responds with 400 to an unknown path in the vhost /, cannot list stored offsets', async () => {
  const server = createHttpServer(({ url }, response) => response.writeHead(url?.includes('%2F') ? 400 : 200).end())
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const broker = RabbitmqApi.at(`http://127.0.0.1:${(server.address() as AddressInfo).port}`).value

  expect(await broker.tracking({ vhost: '/', name: 's' })).toEqual({ ok: true, value: undefined })
})

/** Imports definitions through a redirect with this status, and records the methods that reached its target. */
async function defineThrough(status: number) {
  const methods: (string | undefined)[] = []
  const server = createHttpServer((request, response) => {
    if (request.url === '/moved') methods.push(request.method)
    else response.writeHead(status, { location: '/moved' })
    response.end('{}')
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const broker = RabbitmqApi.at(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  return { result: broker.ok ? await broker.value.define({ queues: [] }) : broker, methods }
}

test.each([301, 302, 303])('an import fails if a redirect with status %d would turn it into a GET', async (status) => {
  expect(await defineThrough(status)).toEqual({
    result: { ok: false, error: expect.stringContaining(`refused a redirect (status ${status})`) },
    methods: [],
  })
})

test('an import follows a redirect that keeps the method', async () => {
  expect(await defineThrough(308)).toEqual({ result: { ok: true, value: undefined }, methods: ['POST'] })
})

test.each([
  ['all nodes run', 200, [true, true, true], false],
  ['a node has an alarm', 503, [true, true, true], true],
  ['a node is down', 200, [true, false, true], true],
])('whether RabbitMQ may withhold confirms when %s', async (_, alarmStatus, running, expected) => {
  const server = createHttpServer(({ url }, response) => {
    if (url?.startsWith('/api/nodes')) response.end(JSON.stringify(running.map((each) => ({ running: each }))))
    else response.writeHead(alarmStatus).end('{}')
  })
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const broker = RabbitmqApi.at(`http://admin:secret@127.0.0.1:${(server.address() as AddressInfo).port}`)
  expect(await broker.value.mayWithholdConfirms()).toBe(expected)
})
