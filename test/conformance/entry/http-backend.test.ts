// Users that an HTTP service knows; it is asked what RabbitMQ 3.10 asks it.
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'

const folder = new Authority() // For its folder alone.
const asked: string[] = []
let service: Server
let cluster: ProcessCluster
let httpPort = 0
/** Names of queues and exchanges, and routing keys, that are refused. */
const refused = new Set<string>()

beforeAll(async () => {
  service = createServer((request, response) => {
    let body = ''
    request.on('data', (part: Buffer) => {
      body += part.toString()
    })
    request.on('end', () => {
      asked.push(`${request.url} ${body}`)
      const form = new URLSearchParams(body)
      const isRefused = [...form.values()].some((value) => refused.has(value))
      response.end(isRefused ? 'deny' : request.url === '/user' ? 'allow administrator Monitoring' : 'allow')
    })
  })
  await new Promise<void>((listening) => service.listen(0, '127.0.0.1', listening))
  httpPort = await freePort()
  const address = `http://127.0.0.1:${(service.address() as AddressInfo).port}`
  const lines = [
    ...['auth_backends.1 = internal', 'auth_backends.2 = http', 'auth_http.http_method = post'],
    ...['user', 'vhost', 'resource', 'topic'].map((path) => `auth_http.${path}_path = ${address}/${path}`),
    ...[`management.tcp.port = ${httpPort}`, 'management.tcp.ip = 127.0.0.1'],
  ]
  writeFileSync(join(folder.folder, 'node.conf'), lines.join('\n'))
  const flags = ['--config', join(folder.folder, 'node.conf'), '--http-port', String(httpPort)]
  cluster = await startCluster(1, { joined: false, flags })
})
afterAll(async () => {
  await cluster?.close()
  service?.close()
  folder.remove()
})
beforeEach(() => {
  asked.length = 0
  refused.clear()
})

const uri = (login: string): string => `amqp://${login}@127.0.0.1:${cluster.node(1).options.amqpPort}`
const who = 'username=ann+e&vhost=%2F'
const tags = 'tags=administrator+monitoring'

test('each question is the one that RabbitMQ asks, once', async () => {
  const connection = await connect(uri('ann%20e:pa%26ss'))
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('q 1')
  await channel.assertExchange('t', 'topic')
  await channel.bindQueue('q 1', 't', 'a.b')
  for (let i = 0; i < 100; i += 1) channel.publish('t', 'a.b', Buffer.from('x'))
  channel.sendToQueue('q 1', Buffer.from('x'))
  await channel.waitForConfirms()
  expect((await channel.checkQueue('q 1')).messageCount).toBe(101)
  const variables = 'variable_map.username=ann+e&variable_map.vhost=%2F'
  expect(asked).toEqual([
    '/user username=ann+e&password=pa%26ss',
    `/vhost ${who}&ip=127.0.0.1&${tags}`,
    `/resource ${who}&resource=queue&name=q+1&permission=configure&${tags}`,
    `/resource ${who}&resource=exchange&name=t&permission=configure&${tags}`,
    `/resource ${who}&resource=queue&name=q+1&permission=write&${tags}`,
    `/resource ${who}&resource=exchange&name=t&permission=read&${tags}`,
    `/topic ${who}&resource=topic&name=t&permission=read&${tags}&routing_key=a.b&${variables}`,
    `/resource ${who}&resource=exchange&name=t&permission=write&${tags}`,
    `/topic ${who}&resource=topic&name=t&permission=write&${tags}&routing_key=a.b&${variables}`,
    `/resource ${who}&resource=exchange&name=amq.default&permission=write&${tags}`,
  ])
  await connection.close()
})

test('what is denied is refused as ever, and a user of the cluster is not asked about', async () => {
  refused.add('secret').add('no').add('wrong')
  await expect(connect(uri('bob:wrong'))).rejects.toThrow('ACCESS_REFUSED')
  const connection = await connect(uri('bob:right'))
  const closed = async (
    act: (channel: Awaited<ReturnType<typeof connection.createChannel>>) => void,
  ): Promise<string> => {
    const channel = await connection.createChannel()
    return new Promise((done) => {
      channel.on('error', (error: Error) => done(error.message))
      act(channel)
    })
  }
  expect(await closed((channel) => void channel.assertQueue('secret').catch(() => undefined))).toContain(
    "access to queue 'secret' in vhost '/' refused for user 'bob'",
  )
  expect(await closed((channel) => channel.publish('amq.topic', 'no', Buffer.from('x')))).toContain(
    "access to topic 'no' in exchange 'amq.topic' in vhost '/' refused for user 'bob'",
  )
  await connection.close()
  asked.length = 0
  await (await connect(uri('guest:guest'))).close()
  expect(asked).toEqual([])
})

test('the HTTP API and ctl take the same users', async () => {
  const get = async (path: string, method = 'GET', body?: string): Promise<readonly [number, string]> => {
    const authorization = `Basic ${Buffer.from('carol:right').toString('base64')}`
    const options = { method, headers: { authorization }, ...(body === undefined ? {} : { body }) }
    const response = await fetch(`http://127.0.0.1:${httpPort}/api${path}`, options)
    return [response.status, await response.text()]
  }
  expect(await get('/whoami')).toEqual([200, '{"name":"carol","tags":["administrator","monitoring"]}'])
  expect((await get('/queues/%2F/of-carol', 'PUT', '{}'))[0]).toBe(201)
  refused.add('wrong')
  expect(await cluster.node(1).mustCtl('authenticate_user', 'carol', 'right')).toContain('Success')
  expect((await cluster.node(1).ctl('authenticate_user', 'carol', 'wrong')).exitCode).toBe(65)
})

test('they sign in to the console, and are out when the service says so', async () => {
  const own = { 'x-warren-console': '1' }
  const base = `http://127.0.0.1:${httpPort}/api`
  const body = JSON.stringify({ username: 'erin', password: 'right' })
  const signedIn = await fetch(`${base}/session`, { method: 'POST', headers: own, body })
  expect(await signedIn.json()).toMatchObject({ name: 'erin' })
  const cookie = signedIn.headers.get('set-cookie')?.split(';')[0] ?? ''
  const sealed = cookie.slice(cookie.indexOf('=') + 1)
  expect(sealed.split('.').map((part) => Buffer.from(part, 'base64url').toString('latin1'))).not.toContain('right')
  const declare = (name: string, headers: Record<string, string>): Promise<Response> =>
    fetch(`${base}/queues/%2F/${name}`, { method: 'PUT', headers: { cookie, ...headers }, body: '{}' })
  expect((await declare('by-erin', own)).status).toBe(201)
  expect((await declare('by-erin', {})).status).toBe(403)
  refused.add('right')
  await until('the service has been asked again', async () => (await declare('later', own)).status === 401)
})

test('a service that is gone lets nobody in, and the log says so', async () => {
  service.closeAllConnections()
  await new Promise((closed) => service.close(closed))
  await expect(connect(uri('dave:right'))).rejects.toThrow('ACCESS_REFUSED')
  await (await connect(uri('guest:guest'))).close()
  const log = (): string => readFileSync(cluster.node(1).logFile, 'utf8')
  await until('the log says so', () =>
    log().includes("user 'dave' - invalid credentials; the request to the HTTP service failed"),
  )
})
